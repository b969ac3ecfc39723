// The RPCs with which a user commits files, patches, or the new commit of a submodule.
#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"
#include "gitlab/operations/file_stream.h"
#include "gitlab/operations/operation.h"
#include "query/history/revision.h"
#include "query/write/tree_editor.h"
#include "service/write/apply_patches.h"

namespace quorate::gitlab {
namespace {

using FilesHeader = gitaly::UserCommitFilesRequestHeader;

// The parent that the request names. Nothing: it is the branch itself.
Result<std::optional<ObjectId>> FindStart(Operation& operation, const FilesHeader& header) {
  const std::unique_ptr<service::ImportSource> other =
      QUORATE_TRY(operation.OpenOther(header.start_repository()));
  if (!header.start_sha().empty()) {
    const ObjectId id = QUORATE_TRY(ParseId(operation.repo().format(), header.start_sha()));
    const bool is_here = QUORATE_TRY(operation.repo().FindInfo(id)).has_value();
    return std::optional(
        QUORATE_TRY(operation.TakeCommit(is_here ? nullptr : other.get(), id.ToHex())));
  }
  const std::string& branch =
      header.start_branch_name().empty() ? header.branch_name() : header.start_branch_name();
  if (!QUORATE_TRY(other ? other->HasBranches() : operation.HasBranches()) ||
      (!other && header.start_branch_name().empty())) {
    return std::optional<ObjectId>();
  }
  const ObjectId start = QUORATE_TRY(operation.TakeCommit(other.get(), BranchRef(branch)));
  return other || branch != header.branch_name() ? std::optional(start) : std::nullopt;
}

Result<query::NewCommit> CommitOfHeader(Operation& operation, const FilesHeader& header) {
  query::NewCommit commit{.committer = QUORATE_TRY(operation.UserAt(header)),
                          .message = header.commit_message()};
  commit.author = commit.committer;
  if (!absl::StripAsciiWhitespace(header.commit_author_name()).empty()) {
    commit.author.name = header.commit_author_name();
  }
  if (!absl::StripAsciiWhitespace(header.commit_author_email()).empty()) {
    commit.author.email = header.commit_author_email();
  }
  return commit;
}

Status CommitActions(Operation& operation, const FilesHeader& header,
                     const std::optional<ObjectId>& start,
                     const std::vector<query::FileAction>& actions,
                     gitaly::OperationBranchUpdate& out) {
  query::Repo& repo = operation.repo();
  const std::optional<ObjectId> tip = QUORATE_TRY(operation.FindBranch(header.branch_name()));
  const std::optional<ObjectId> parent = start ? start : tip;
  query::NewCommit commit = QUORATE_TRY(CommitOfHeader(operation, header));
  commit.parents.assign(parent ? 1 : 0, parent.value_or(repo.zero()));
  commit.tree = QUORATE_TRY(query::ApplyActions(
      repo, parent ? QUORATE_TRY(repo.ReadLinks(*parent)).tree : repo.empty_tree(), actions));
  const Result<ObjectId> after = commit.author.email.empty()
                                     ? Error(Code::kInvalidArgument, "the author has no email")
                                     : operation.WriteCommit(commit, header.sign());
  if (!after) {
    return after.error().code() == Code::kInvalidArgument
               ? Invalid(
                     "commit: failed to parse signature - Signature cannot have an empty name or "
                     "email: " +
                     after.error().message())
               : after.error();
  }
  const std::optional<ObjectId> expected =
      QUORATE_TRY(operation.Expected(header.expected_old_oid(), /*may_be_zero=*/true));
  const ObjectId before = expected         ? *expected
                          : !tip           ? repo.zero()
                          : header.force() ? *tip
                                           : parent.value_or(*tip);
  out.set_commit_id(after->ToHex());
  out.set_repo_created(!tip && !QUORATE_TRY(operation.HasBranches()));
  out.set_branch_created(before.IsZero());
  return operation.Update(BranchRef(header.branch_name()), before, *after);
}

Status UserCommitFiles(Context& context, const gitaly::UserCommitFilesRequest& first) {
  const FilesHeader& header = first.header();
  QUORATE_TRY(CheckFields({{header.has_user(), "User"},
                           {!header.commit_message().empty(), "CommitMessage"},
                           {!header.branch_name().empty(), "BranchName"}}));
  const auto operation = QUORATE_TRY(Operation::Begin(context, header));
  const std::optional<ObjectId> start = QUORATE_TRY(FindStart(*operation, header));
  const Result<std::vector<query::FileAction>> actions =
      ReceiveActions(context, operation->draft());
  gitaly::UserCommitFilesResponse response;
  const Status committed =
      !actions ? actions.error() : operation->Persist(header.expected_old_oid(), [&] {
        return CommitActions(*operation, header, start, *actions,
                             *response.mutable_branch_update());
      });
  return committed ? context.Send(response)
                   : AsPrecondition(
                         Worded<gitaly::UserCommitFilesError>(WordedFileFault(committed.error())));
}

Error SubmoduleFault(const std::string& path, gitaly::PathError::ErrorType type,
                     std::string message) {
  gitaly::UserUpdateSubmoduleError detail;
  detail.mutable_path_error()->set_path(path);
  detail.mutable_path_error()->set_error_type(type);
  return Refusal(StatusCode::kInvalidArgument, std::move(message), detail);
}

Status MoveSubmodule(Operation& operation, const gitaly::UserUpdateSubmoduleRequest& request,
                     const ObjectId& value, gitaly::OperationBranchUpdate& out) {
  query::Repo& repo = operation.repo();
  const std::optional<ObjectId> expected =
      QUORATE_TRY(operation.Expected(request.expected_old_oid()));
  const std::optional<ObjectId> tip = QUORATE_TRY(operation.FindBranch(request.branch()));
  if (!tip) {
    return Invalid("Cannot find branch");
  }
  query::TreeEditor editor(repo, QUORATE_TRY(repo.ReadLinks(*tip)).tree);
  const std::optional<std::string> path = query::CleanPath(request.submodule());
  const std::optional<query::Entry> entry =
      path && !path->empty() ? QUORATE_TRY(editor.Find(*path)) : std::nullopt;
  if (!entry || !entry->is_submodule()) {
    return SubmoduleFault(request.submodule(), gitaly::PathError::ERROR_TYPE_INVALID_PATH,
                          "Invalid submodule path");
  }
  if (entry->id == value) {
    return SubmoduleFault(
        request.submodule(), gitaly::PathError::ERROR_TYPE_PATH_EXISTS,
        fmt::format("The submodule {} is already at {}", request.submodule(), value.ToHex()));
  }
  QUORATE_TRY(editor.Set({entry->path, git::kSubmoduleMode, value}));
  const query::Identity user = QUORATE_TRY(operation.UserAt(request));
  const ObjectId tree = QUORATE_TRY(editor.Finish());
  const ObjectId after =
      QUORATE_TRY(query::WriteCommit(repo, {.tree = tree,
                                            .parents = {*tip},
                                            .author = user,
                                            .committer = user,
                                            .message = request.commit_message()}));
  out.set_commit_id(after.ToHex());
  return operation.Update(BranchRef(request.branch()), expected.value_or(*tip), after);
}

Status UserUpdateSubmodule(Context& context, const gitaly::UserUpdateSubmoduleRequest& request) {
  QUORATE_TRY(CheckFields({{request.has_user(), "User"},
                           {!request.commit_sha().empty(), "CommitSha"},
                           {!request.branch().empty(), "Branch"},
                           {!request.submodule().empty(), "Submodule"},
                           {!request.commit_message().empty(), "CommitMessage"}}));
  const ObjectId value =
      QUORATE_TRY(ParseId(context.request().repository->format(), request.commit_sha()));
  const auto operation = QUORATE_TRY(Operation::Begin(context, request));
  QUORATE_TRY(QUORATE_TRY(operation->HasBranches())
                  ? Ok()
                  : Refusal(StatusCode::kFailedPrecondition, "Repository is empty"));
  gitaly::UserUpdateSubmoduleResponse response;
  QUORATE_TRY(
      Worded<gitaly::UserUpdateSubmoduleError>(operation->Persist(request.expected_old_oid(), [&] {
        return MoveSubmodule(*operation, request, value, *response.mutable_branch_update());
      })));
  return context.Send(response);
}

// A new branch begins at the default branch.
Status ApplyMailbox(Operation& operation, const gitaly::UserApplyPatchRequest::Header& header,
                    const std::string& mailbox, gitaly::OperationBranchUpdate& out) {
  query::Repo& repo = operation.repo();
  const std::optional<ObjectId> tip = QUORATE_TRY(operation.FindBranch(header.target_branch()));
  const std::optional<ObjectId> parent =
      tip ? tip : QUORATE_TRY(query::Resolve(repo, QUORATE_TRY(query::FindDefaultBranch(repo))));
  if (!parent) {
    return Error(Code::kInternal, "no default branch");
  }
  const Result<ObjectId> after = service::ApplyPatches(operation.draft(), *parent, mailbox,
                                                       QUORATE_TRY(operation.UserAt(header)));
  if (!after && after.error().code() == Code::kInvalidArgument) {
    return Error(Code::kInternal, after.error().message());  // As in Gitaly.
  }
  if (!after) {
    return after.error().code() == Code::kConflict
               ? Refusal(StatusCode::kFailedPrecondition, after.error().message())
               : after.error();
  }
  const Result<std::optional<ObjectId>> expected =
      operation.Expected(header.expected_old_oid(), /*may_be_zero=*/true);
  if (!expected) {
    return Error(expected.error().code(), expected.error().message());  // INTERNAL in this RPC.
  }
  out.set_commit_id(after->ToHex());
  out.set_branch_created(!tip);
  return operation.Update(BranchRef(header.target_branch()),
                          expected->value_or(tip.value_or(repo.zero())), *after);
}

Status UserApplyPatch(Context& context, const gitaly::UserApplyPatchRequest& first) {
  const auto& header = first.header();
  QUORATE_TRY(
      CheckFields({{header.has_user(), "User"}, {!header.target_branch().empty(), "Branch"}}));
  const auto operation = QUORATE_TRY(Operation::Begin(context, header));
  service::DraftFile patches(operation->draft());
  for (gitaly::UserApplyPatchRequest request; QUORATE_TRY(context.Receive(request));) {
    QUORATE_TRY(patches.Append(request.patches()));
  }
  const std::string mailbox = QUORATE_TRY(patches.ToPath());
  gitaly::UserApplyPatchResponse response;
  QUORATE_TRY(
      Worded<gitaly::UserApplyPatchError>(operation->Persist(header.expected_old_oid(), [&] {
        return ApplyMailbox(*operation, header, mailbox, *response.mutable_branch_update());
      })));
  return context.Send(response);
}

}  // namespace

std::vector<Rpc> CommitWriteRpcs() {
  return {
      {"OperationService/UserApplyPatch", Needs::kReplica, Typed<UserApplyPatch>,
       Rpc::Effect::kWrites},
      {"OperationService/UserCommitFiles", Needs::kReplica, Typed<UserCommitFiles>,
       Rpc::Effect::kWrites},
      {"OperationService/UserUpdateSubmodule", Needs::kReplica, Typed<UserUpdateSubmodule>,
       Rpc::Effect::kWrites},
  };
}

}  // namespace quorate::gitlab
