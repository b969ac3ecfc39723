// The RPCs that merge, squash and rebase.
#include <fmt/format.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gitlab/operations/operation.h"
#include "query/common/glob.h"
#include "query/history/revision.h"
#include "query/write/merge.h"
#include "service/write/push_draft.h"

namespace quorate::gitlab {
namespace {

struct MergeRequest {
  ObjectId ours;
  ObjectId theirs;
  query::Identity author;
  query::Identity committer;
  std::string message;
  bool squashes = false;
  bool signs = false;
};

Result<query::CommitOrConflict> MakeMerge(Operation& operation, const MergeRequest& merge) {
  const query::Merged merged =
      QUORATE_TRY(query::MergeCommits(operation.repo(), merge.ours, merge.theirs));
  if (!merged.is_clean) {
    return query::CommitOrConflict{.conflicts = merged.ConflictingPaths()};
  }
  query::NewCommit commit{.tree = merged.tree,
                          .parents = {merge.ours, merge.theirs},
                          .author = merge.author,
                          .committer = merge.committer,
                          .message = merge.message};
  commit.parents.resize(merge.squashes ? 1 : 2);
  return query::CommitOrConflict{
      .commit = QUORATE_TRY(operation.WriteCommit(std::move(commit), merge.signs))};
}

// The new commit stays in the draft until the client's second message.
template <class Message>
Status AwaitApproval(Context& context, std::string_view what) {
  Message second;
  if (!QUORATE_TRY(context.Receive(second))) {
    return Error(Code::kInternal, "the call has ended before its second message");
  }
  return second.apply()
             ? Ok()
             : Refusal(StatusCode::kFailedPrecondition, fmt::format("{} aborted by client", what));
}

Status UserMergeBranch(Context& context, const gitaly::UserMergeBranchRequest& request) {
  QUORATE_TRY(CheckFields({{request.has_user(), "user"},
                           {!request.user().email().empty(), "user email"},
                           {!request.user().name().empty(), "user name"},
                           {!request.branch().empty(), "branch name"},
                           {!request.commit_id().empty(), "commit ID"},
                           {!request.message().empty(), "message"}}));
  const auto operation = QUORATE_TRY(Operation::Begin(context, request));
  std::optional<ObjectId> before = QUORATE_TRY(operation->Expected(request.expected_old_oid()));
  before = before ? before : QUORATE_TRY(operation->FindBranch(request.branch()));
  if (!before) {
    return Refusal(StatusCode::kNotFound, "reference not found");
  }
  const query::Identity user = QUORATE_TRY(operation->UserAt(request));
  const ObjectId ours = QUORATE_TRY(operation->TakeCommit(nullptr, before->ToHex()));
  const ObjectId theirs = QUORATE_TRY(operation->TakeCommit(nullptr, request.commit_id()));
  const query::CommitOrConflict merged = QUORATE_TRY(MakeMerge(
      *operation, {ours, theirs, user, user, request.message(), request.squash(), request.sign()}));
  if (!merged.commit) {
    gitaly::UserMergeBranchError detail;
    *detail.mutable_merge_conflict() = ConflictOf(merged.conflicts, {ours, theirs});
    return Refusal(StatusCode::kFailedPrecondition,
                   "merging commits: merge: there are conflicting files", detail);
  }
  gitaly::UserMergeBranchResponse response;
  response.set_commit_id(merged.commit->ToHex());
  QUORATE_TRY(context.Send(response));
  QUORATE_TRY(AwaitApproval<gitaly::UserMergeBranchRequest>(context, "merge"));
  QUORATE_TRY(Worded<gitaly::UserMergeBranchError>(
      operation->Update(BranchRef(request.branch()), *before, *merged.commit)));
  response.Clear();
  response.mutable_branch_update()->set_commit_id(merged.commit->ToHex());
  return context.Send(response);
}

Status UserRebaseConfirmable(Context& context, const gitaly::UserRebaseConfirmableRequest& first) {
  const auto& header = first.header();
  QUORATE_TRY(CheckFields({{header.has_user(), "User"},
                           {!header.branch().empty(), "Branch"},
                           {!header.branch_sha().empty(), "BranchSha"},
                           {header.has_remote_repository(), "RemoteRepository"},
                           {!header.remote_branch().empty(), "RemoteBranch"}}));
  QUORATE_TRY(CheckRevision(header.remote_branch()));
  const auto operation = QUORATE_TRY(Operation::Begin(context, header));
  const std::optional<ObjectId> before =
      ObjectId::FromHex(operation->repo().format(), header.branch_sha());
  if (!before) {
    return Refusal(StatusCode::kNotFound, "BranchSha is not an object id");
  }
  const ObjectId upstream = QUORATE_TRY(operation->TakeCommit(
      QUORATE_TRY(operation->OpenOther(header.remote_repository())).get(), header.remote_branch()));
  const query::Identity user = QUORATE_TRY(operation->UserAt(header));
  const query::CommitOrConflict rebased = QUORATE_TRY(
      query::Rebase(operation->repo(), upstream,
                    QUORATE_TRY(operation->TakeCommit(nullptr, before->ToHex())), user));
  gitaly::UserRebaseConfirmableError detail;
  if (!rebased.commit) {
    *detail.mutable_rebase_conflict() = ConflictOf(rebased.conflicts, {upstream, *before});
    return Refusal(StatusCode::kFailedPrecondition, "rebasing commits: there are conflicting files",
                   detail);
  }
  gitaly::UserRebaseConfirmableResponse response;
  response.set_rebase_sha(rebased.commit->ToHex());
  QUORATE_TRY(context.Send(response));
  QUORATE_TRY(AwaitApproval<gitaly::UserRebaseConfirmableRequest>(context, "rebase"));
  Status updated = operation->Update(BranchRef(header.branch()), *before, *rebased.commit,
                                     ListOf(header.git_push_options()));
  if (const UpdateFault* const fault = UpdateFaultOf(updated); fault != nullptr && fault->hook) {
    detail.mutable_access_check()->set_error_message(updated.error().message());
    return Refusal(StatusCode::kPermissionDenied, "access check: " + updated.error().message(),
                   detail);
  }
  response.set_rebase_applied(true);
  return updated ? context.Send(response) : std::move(updated);
}

// Moves a reference of a merge request to what `make` returns. Neither GitLab nor hooks are asked.
template <class Response, class Message>
Status WriteToRef(Context& context, const Message& request, const std::string& first_parent,
                  const std::function<Result<ObjectId>(Operation&, const ObjectId& first,
                                                       const ObjectId& source)>& make) {
  QUORATE_TRY(CheckFields({{!first_parent.empty(), "first parent ref"},
                           {request.has_user(), "user"},
                           {!request.source_sha().empty(), "source SHA"},
                           {!request.target_ref().empty(), "target ref"}}));
  QUORATE_TRY(request.target_ref().starts_with("refs/merge-requests")
                  ? Ok()
                  : Invalid("invalid target ref"));
  QUORATE_TRY(query::IsLiteral(request.target_ref()) ? Ok()
                                                     : Invalid("target reference is ambiguous"));
  const auto operation = QUORATE_TRY(Operation::Begin(context, request));
  const ObjectId first = QUORATE_TRY(
      Blamed(operation->TakeCommit(nullptr, first_parent), StatusCode::kInvalidArgument));
  const ObjectId source = QUORATE_TRY(
      Blamed(operation->TakeCommit(nullptr, request.source_sha()), StatusCode::kInvalidArgument));
  const std::optional<ObjectId> expected =
      QUORATE_TRY(operation->Expected(request.expected_old_oid(), /*may_be_zero=*/true));
  QUORATE_TRY(operation->repo().host().ForEachRef(
      request.target_ref() + "/", "",
      [](const query::Ref&) { return Invalid("target reference is ambiguous"); }));
  const ObjectId after = QUORATE_TRY(make(*operation, first, source));
  const Status moved = service::CommitDraft(operation->draft(),
                                            {.moves = {{request.target_ref(), after, expected}}});
  if (!moved &&
      (moved.error().code() == Code::kConflict || moved.error().code() == Code::kInvalidArgument)) {
    return Refusal(
        StatusCode::kFailedPrecondition,
        fmt::format("Could not update {}. Please refresh and try again", request.target_ref()));
  }
  Response response;
  response.set_commit_id(after.ToHex());
  return moved ? context.Send(response) : moved;
}

Status UserMergeToRef(Context& context, const gitaly::UserMergeToRefRequest& request) {
  const auto merge = [&request](Operation& operation, const ObjectId& first,
                                const ObjectId& source) -> Result<ObjectId> {
    const query::Identity user = QUORATE_TRY(operation.UserAt(request));
    const query::CommitOrConflict merged =
        QUORATE_TRY(MakeMerge(operation, {first, source, user, user, request.message(),
                                          /*squashes=*/false, request.sign()}));
    if (merged.commit) {
      return *merged.commit;
    }
    gitaly::UserMergeToRefError detail;
    *detail.mutable_merge_conflict() = ConflictOf(merged.conflicts, {first, source});
    return Refusal(
        StatusCode::kFailedPrecondition,
        fmt::format("Failed to create merge commit for source_sha {} and target_sha {} at {}",
                    source.ToHex(), first.ToHex(), request.target_ref()),
        detail);
  };
  return WriteToRef<gitaly::UserMergeToRefResponse>(
      context, request,
      request.first_parent_ref().empty() ? request.branch() : request.first_parent_ref(), merge);
}

Status UserRebaseToRef(Context& context, const gitaly::UserRebaseToRefRequest& request) {
  const auto rebase = [&request](Operation& operation, const ObjectId& first,
                                 const ObjectId& source) -> Result<ObjectId> {
    const query::CommitOrConflict rebased = QUORATE_TRY(
        query::Rebase(operation.repo(), first, source, QUORATE_TRY(operation.UserAt(request))));
    return rebased.commit
               ? Result<ObjectId>(*rebased.commit)
               : Refusal(StatusCode::kFailedPrecondition,
                         fmt::format("failed to rebase {} on {} while preparing {} due to conflict",
                                     source.ToHex(), first.ToHex(), request.target_ref()));
  };
  return WriteToRef<gitaly::UserRebaseToRefResponse>(context, request, request.first_parent_ref(),
                                                     rebase);
}

Result<ObjectId> ResolveForSquash(query::Repo& repo, const std::string& revision) {
  const std::optional<ObjectId> id =
      QUORATE_TRY(query::ResolveAs(repo, revision, ObjectType::kCommit));
  gitaly::UserSquashError detail;
  detail.mutable_resolve_revision()->set_revision(revision);
  return id ? Result<ObjectId>(*id)
            : Refusal(StatusCode::kInvalidArgument, "resolving revision: reference not found",
                      detail);
}

// No reference reaches the commit, so it is held.
Status UserSquash(Context& context, const gitaly::UserSquashRequest& request) {
  QUORATE_TRY(CheckFields({{request.has_user(), "User"},
                           {!request.user().name().empty(), "user name"},
                           {!request.user().email().empty(), "user email"},
                           {!request.start_sha().empty(), "StartSha"},
                           {!request.end_sha().empty(), "EndSha"},
                           {!request.commit_message().empty(), "CommitMessage"},
                           {request.has_author(), "Author"},
                           {!request.author().name().empty(), "author name"},
                           {!request.author().email().empty(), "author email"}}));
  const auto operation = QUORATE_TRY(Operation::Begin(context, request));
  const ObjectId start = QUORATE_TRY(ResolveForSquash(operation->repo(), request.start_sha()));
  const ObjectId end = QUORATE_TRY(ResolveForSquash(operation->repo(), request.end_sha()));
  const query::Identity user = QUORATE_TRY(operation->UserAt(request));
  const query::Identity author = QUORATE_TRY(IdentityOf(request.author(), user.seconds));
  const std::string message =
      request.commit_message() + (request.commit_message().ends_with('\n') ? "" : "\n");
  const query::CommitOrConflict squashed = QUORATE_TRY(MakeMerge(
      *operation, {start, end, author, user, message, /*squashes=*/true, request.sign()}));
  if (!squashed.commit) {
    gitaly::UserSquashError detail;
    *detail.mutable_rebase_conflict() = ConflictOf(squashed.conflicts, {start, end});
    return Refusal(StatusCode::kFailedPrecondition,
                   "squashing commits: merge: there are conflicting files", detail);
  }
  QUORATE_TRY(service::CommitDraft(operation->draft(), {.held = {*squashed.commit}}));
  gitaly::UserSquashResponse response;
  response.set_squash_sha(squashed.commit->ToHex());
  return context.Send(response);
}

}  // namespace

std::vector<Rpc> MergeRpcs() {
  return {
      {"OperationService/UserMergeBranch", Needs::kReplica, Typed<UserMergeBranch>,
       Rpc::Effect::kWrites},
      {"OperationService/UserMergeToRef", Needs::kReplica, Typed<UserMergeToRef>,
       Rpc::Effect::kWrites},
      {"OperationService/UserRebaseConfirmable", Needs::kReplica, Typed<UserRebaseConfirmable>,
       Rpc::Effect::kWrites},
      {"OperationService/UserRebaseToRef", Needs::kReplica, Typed<UserRebaseToRef>,
       Rpc::Effect::kWrites},
      {"OperationService/UserSquash", Needs::kReplica, Typed<UserSquash>, Rpc::Effect::kWrites},
  };
}

}  // namespace quorate::gitlab
