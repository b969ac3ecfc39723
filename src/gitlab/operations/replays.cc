// The RPCs that repeat the change of one commit on a branch, or undo it.
#include <fmt/format.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gitlab/operations/operation.h"
#include "query/history/ancestry.h"
#include "query/history/revision.h"
#include "query/write/merge.h"

namespace quorate::gitlab {
namespace {

struct CherryPick {
  using Message = gitaly::UserCherryPickRequest;
  using Response = gitaly::UserCherryPickResponse;
  using Detail = gitaly::UserCherryPickError;
  static constexpr std::string_view kName = "cherry-pick";
  static constexpr query::ReplayKind kKind = query::ReplayKind::kCherryPick;

  static gitaly::MergeConflictError& ConflictIn(Detail& detail) {
    return *detail.mutable_cherry_pick_conflict();
  }
  static gitaly::NotAncestorError& DivergenceIn(Detail& detail) {
    return *detail.mutable_target_branch_diverged();
  }

  static Result<query::Identity> Author(query::Repo& repo, const Message& request,
                                        const ObjectId& commit, query::Identity user) {
    if (request.commit_author_name().empty() || request.commit_author_email().empty()) {
      return query::AuthorOf(repo, commit);
    }
    user.name = request.commit_author_name();
    user.email = request.commit_author_email();
    return user;
  }

  static Status Word(Status status) {
    if (const UpdateFault* const fault = UpdateFaultOf(status); fault != nullptr && fault->hook) {
      const std::string& said = status.error().message();
      Detail detail;
      detail.mutable_access_check()->set_error_message(
          said.substr(0, said.find_last_not_of('\n') + 1));
      return Refusal(StatusCode::kFailedPrecondition, "access check failed", detail);
    }
    return status;
  }
};

struct Revert {
  using Message = gitaly::UserRevertRequest;
  using Response = gitaly::UserRevertResponse;
  using Detail = gitaly::UserRevertError;
  static constexpr std::string_view kName = "revert";
  static constexpr query::ReplayKind kKind = query::ReplayKind::kRevert;

  static gitaly::MergeConflictError& ConflictIn(Detail& detail) {
    return *detail.mutable_merge_conflict();
  }
  static gitaly::NotAncestorError& DivergenceIn(Detail& detail) {
    return *detail.mutable_not_ancestor();
  }
  static Result<query::Identity> Author(query::Repo& /*repo*/, const Message& /*request*/,
                                        const ObjectId& /*commit*/, query::Identity user) {
    return user;
  }
  static Status Word(Status status) { return Worded<Detail>(std::move(status)); }
};

// The change of a merge is that against its first parent.
template <class Kind>
Result<ObjectId> MakeReplay(Operation& operation, const typename Kind::Message& request,
                            const ObjectId& start) {
  query::Repo& repo = operation.repo();
  const query::Identity user = QUORATE_TRY(operation.UserAt(request));
  const std::optional<ObjectId> commit =
      QUORATE_TRY(query::ResolveAs(repo, request.commit().id(), ObjectType::kCommit));
  if (!commit) {
    return Refusal(StatusCode::kNotFound,
                   fmt::format("{}: commit lookup: commit not found", Kind::kName));
  }
  const ObjectId onto = QUORATE_TRY(repo.ReadLinks(start)).tree;
  const query::Merged merged = QUORATE_TRY(query::ReplayChange(repo, onto, *commit, Kind::kKind));
  typename Kind::Detail detail;
  if (!merged.is_clean) {
    Kind::ConflictIn(detail) = ConflictOf(merged.ConflictingPaths());
    return Refusal(StatusCode::kFailedPrecondition,
                   fmt::format("{}: there are conflicting files", Kind::kName), detail);
  }
  if (merged.tree == onto) {
    detail.mutable_changes_already_applied();
    return Refusal(StatusCode::kFailedPrecondition,
                   fmt::format("{}: could not apply because the result was empty", Kind::kName),
                   detail);
  }
  const query::Identity author = QUORATE_TRY(Kind::Author(repo, request, *commit, user));
  return operation.WriteCommit({.tree = merged.tree,
                                .parents = {start},
                                .author = author,
                                .committer = user,
                                .message = request.message()},
                               request.sign());
}

// A dry run moves the branch to the start, so GitLab is asked as for the real one.
template <class Kind>
Status ReplayOn(Operation& operation, const typename Kind::Message& request, const ObjectId& start,
                gitaly::OperationBranchUpdate& out) {
  const ObjectId made = QUORATE_TRY(MakeReplay<Kind>(operation, request, start));
  const ObjectId after = request.dry_run() ? start : made;
  std::optional<ObjectId> before = QUORATE_TRY(operation.Expected(request.expected_old_oid()));
  before = before ? before : QUORATE_TRY(operation.FindBranch(request.branch_name()));
  if (before &&
      !QUORATE_TRY(query::IsAncestor(
          operation.repo(), QUORATE_TRY(operation.TakeCommit(nullptr, before->ToHex())), after))) {
    typename Kind::Detail detail;
    Kind::DivergenceIn(detail).set_parent_revision(before->ToHex());
    Kind::DivergenceIn(detail).set_child_revision(after.ToHex());
    return Refusal(StatusCode::kFailedPrecondition, fmt::format("{}: branch diverged", Kind::kName),
                   detail);
  }
  out.set_commit_id(after.ToHex());
  out.set_branch_created(!before);
  out.set_repo_created(!QUORATE_TRY(operation.HasBranches()));
  return operation.Update(BranchRef(request.branch_name()),
                          before.value_or(operation.repo().zero()), after);
}

template <class Kind>
Status UserReplay(Context& context, const typename Kind::Message& request) {
  QUORATE_TRY(CheckFields({{request.has_user(), "User"},
                           {request.has_commit(), "Commit"},
                           {!request.branch_name().empty(), "BranchName"},
                           {!request.message().empty(), "Message"}}));
  const auto operation = QUORATE_TRY(Operation::Begin(context, request));
  const std::string& name =
      request.start_branch_name().empty() ? request.branch_name() : request.start_branch_name();
  const std::unique_ptr<service::ImportSource> other =
      QUORATE_TRY(operation->OpenOther(request.start_repository()));
  std::optional<ObjectId> start;
  typename Kind::Response response;
  QUORATE_TRY(Kind::Word(operation->Persist(request.expected_old_oid(), [&]() -> Status {
    if (!start || other == nullptr) {
      start = QUORATE_TRY(
          Blamed(operation->TakeCommit(other.get(), name), StatusCode::kInvalidArgument));
    }
    return ReplayOn<Kind>(*operation, request, *start, *response.mutable_branch_update());
  })));
  return context.Send(response);
}

}  // namespace

std::vector<Rpc> ReplayRpcs() {
  return {
      {"OperationService/UserCherryPick", Needs::kReplica, Typed<UserReplay<CherryPick>>,
       Rpc::Effect::kWrites},
      {"OperationService/UserRevert", Needs::kReplica, Typed<UserReplay<Revert>>,
       Rpc::Effect::kWrites},
  };
}

}  // namespace quorate::gitlab
