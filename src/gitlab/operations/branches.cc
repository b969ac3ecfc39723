// The RPCs with which a user creates, moves and deletes a branch.
#include <fmt/format.h>

#include <optional>
#include <vector>

#include "gitlab/operations/operation.h"
#include "query/history/ancestry.h"
#include "query/history/revision.h"

namespace quorate::gitlab {
namespace {

Status UserCreateBranch(Context& context, const gitaly::UserCreateBranchRequest& request) {
  QUORATE_TRY(CheckFields({{!request.branch_name().empty(), "branch name"},
                           {request.has_user(), "user"},
                           {!request.start_point().empty(), "start point"}}));
  const auto operation = QUORATE_TRY(Operation::Begin(context, request));
  const std::optional<ObjectId> start =
      QUORATE_TRY(query::ResolveAs(operation->repo(), request.start_point(), ObjectType::kCommit));
  if (!start) {
    return Refusal(StatusCode::kFailedPrecondition,
                   fmt::format("revspec '{}' not found", request.start_point()));
  }
  gitaly::UserCreateBranchResponse response;
  response.mutable_branch()->set_name(request.branch_name());
  QUORATE_TRY(CommitFiller(operation->repo())
                  .Fill(*start, *response.mutable_branch()->mutable_target_commit()));
  QUORATE_TRY(AsPrecondition(Worded<gitaly::UserCreateBranchError>(
      operation->Update(BranchRef(request.branch_name()), operation->repo().zero(), *start))));
  return context.Send(response);
}

Status UserUpdateBranch(Context& context, const gitaly::UserUpdateBranchRequest& request) {
  QUORATE_TRY(CheckFields({{request.has_user(), "user"},
                           {!request.branch_name().empty(), "branch name"},
                           {!request.oldrev().empty(), "oldrev"},
                           {!request.newrev().empty(), "newrev"}}));
  const auto operation = QUORATE_TRY(Operation::Begin(context, request));
  const auto before = ObjectId::FromHex(operation->repo().format(), request.oldrev());
  const auto after = ObjectId::FromHex(operation->repo().format(), request.newrev());
  if (!before || !after) {
    return Error(Code::kInternal, "oldrev or newrev is not an object id");
  }
  const Status updated = operation->Update(BranchRef(request.branch_name()), *before, *after);
  gitaly::UserUpdateBranchResponse response;
  if (const UpdateFault* const fault = UpdateFaultOf(updated); fault == nullptr) {
    QUORATE_TRY(updated);
  } else if (fault->hook) {
    response.set_pre_receive_error(updated.error().message());
  } else {
    return Refusal(
        StatusCode::kFailedPrecondition,
        fmt::format("Could not update {}. Please refresh and try again.", request.branch_name()));
  }
  return context.Send(response);
}

Status UserDeleteBranch(Context& context, const gitaly::UserDeleteBranchRequest& request) {
  QUORATE_TRY(
      CheckFields({{!request.branch_name().empty(), "branch name"}, {request.has_user(), "user"}}));
  const auto operation = QUORATE_TRY(Operation::Begin(context, request));
  const std::optional<ObjectId> expected =
      QUORATE_TRY(operation->Expected(request.expected_old_oid()));
  QUORATE_TRY(Worded<gitaly::UserDeleteBranchError>(
      operation->Persist(request.expected_old_oid(), [&]() -> Status {
        const std::optional<ObjectId> before =
            expected ? expected : QUORATE_TRY(operation->FindBranch(request.branch_name()));
        return before ? operation->Update(BranchRef(request.branch_name()), *before,
                                          operation->repo().zero())
                      : Refusal(StatusCode::kFailedPrecondition,
                                fmt::format("branch not found: \"{}\"", request.branch_name()));
      })));
  return context.Send(gitaly::UserDeleteBranchResponse());
}

Status FastForward(Operation& operation, const gitaly::UserFFBranchRequest& request) {
  std::optional<ObjectId> before = QUORATE_TRY(operation.Expected(request.expected_old_oid()));
  before = before ? before : QUORATE_TRY(operation.FindBranch(request.branch()));
  if (!before) {
    return Invalid("reference not found");
  }
  query::Repo& repo = operation.repo();
  const ObjectId after = QUORATE_TRY(ParseId(repo.format(), request.commit_id()));
  const ObjectId ancestor = QUORATE_TRY(query::Require(repo, before->ToHex(), ObjectType::kCommit));
  if (!QUORATE_TRY(query::IsAncestor(
          repo, ancestor, QUORATE_TRY(query::Require(repo, after.ToHex(), ObjectType::kCommit))))) {
    return Refusal(StatusCode::kFailedPrecondition, "not fast forward");
  }
  return operation.Update(BranchRef(request.branch()), *before, after);
}

Status UserFfBranch(Context& context, const gitaly::UserFFBranchRequest& request) {
  QUORATE_TRY(CheckFields({{!request.branch().empty(), "branch name"},
                           {request.has_user(), "user"},
                           {!request.commit_id().empty(), "commit id"}}));
  const auto operation = QUORATE_TRY(Operation::Begin(context, request));
  const Status moved = operation->Persist(request.expected_old_oid(),
                                          [&] { return FastForward(*operation, request); });
  if (const UpdateFault* const fault = UpdateFaultOf(moved); fault != nullptr && fault->reference) {
    gitaly::UserFFBranchError detail;
    *detail.mutable_reference_update() = *fault->reference;
    detail.mutable_reference_update()->clear_reference_name();
    return Refusal(StatusCode::kFailedPrecondition, moved.error().message(), detail);
  }
  QUORATE_TRY(Worded<gitaly::UserFFBranchError>(moved));
  gitaly::UserFFBranchResponse response;
  response.mutable_branch_update()->set_commit_id(request.commit_id());
  return context.Send(response);
}

}  // namespace

std::vector<Rpc> BranchWriteRpcs() {
  return {
      {"OperationService/UserCreateBranch", Needs::kReplica, Typed<UserCreateBranch>,
       Rpc::Effect::kWrites},
      {"OperationService/UserDeleteBranch", Needs::kReplica, Typed<UserDeleteBranch>,
       Rpc::Effect::kWrites},
      {"OperationService/UserFFBranch", Needs::kReplica, Typed<UserFfBranch>, Rpc::Effect::kWrites},
      {"OperationService/UserUpdateBranch", Needs::kReplica, Typed<UserUpdateBranch>,
       Rpc::Effect::kWrites},
  };
}

}  // namespace quorate::gitlab
