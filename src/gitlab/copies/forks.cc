// Also the RPCs CreateFork and FetchSourceBranch.
#include "gitlab/copies/forks.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "git/ref_name.h"
#include "gitlab/copies/sources.h"
#include "gitlab/handlers/messages.h"
#include "gitlab/target.h"
#include "service/commands/fork.h"
#include "service/import/copy_refs.h"
#include "service/import/create_filled.h"
#include "service/push/default_branch.h"

namespace quorate::gitlab {
namespace {

// Returns false if the origin cannot share its packs.
Result<bool> ShareOrigin(Context& context, const std::string& name,
                         const gitaly::Repository& origin, const std::string& branch) {
  const Request& request = context.request();
  if (!IsOwnStorage(request.backend.options, origin)) {
    return false;
  }
  const service::RepositoryHandle found = QUORATE_TRY(
      RequireReplica(context, QUORATE_TRY(NameOfTarget(request.backend.options, origin))));
  // Pruning leaves a fork alone until it has a reference.
  if (!QUORATE_TRY(service::HasBranches(
          QUORATE_TRY(context.worker().CurrentSnapshot(found->transactions())), found->id()))) {
    return false;
  }
  const service::ForkChoices choices{.branch = branch,
                                     .removes_inherited_objects = true,
                                     .cancelled = context.worker().cancelled()};
  const Status forked = context.worker().Command([&]() -> Status {
    QUORATE_TRY(context.node().repositories().RemoveUnfinished(name));
    return service::Fork(request.backend.services, request.caller, *found, name, choices);
  });
  // The objects to remove may be too many for one entry.
  QUORATE_TRY(forked || forked.error().code() == Code::kResourceExhausted ? Ok() : forked);
  return forked.has_value();
}

Status CopyOrigin(Context& context, const std::string& name, const gitaly::Repository& origin,
                  const std::string& branch) {
  service::Worker& worker = context.worker();
  const service::RequestContext& caller = context.request().caller;
  const std::unique_ptr<service::ImportSource> source = QUORATE_TRY(OpenSource(context, origin));
  // A clone of a repository without branches gets Git's own default.
  const std::string head = !branch.empty()                      ? branch
                           : QUORATE_TRY(source->HasBranches()) ? QUORATE_TRY(source->HeadTarget())
                                                                : "refs/heads/master";
  const cluster::CreateRepositoryOptions options{
      .name = name, .format = QUORATE_TRY(source->Format()), .default_branch = head};
  return service::CreateFilled(
      worker, caller, options, [&](const service::RepositoryHandle& fork) -> Status {
        if (!branch.empty()) {
          const std::optional<ObjectId> tip = QUORATE_TRY(source->FindCommit(branch));
          if (!tip) {
            return query::UnknownRevision(branch);
          }
          return service::CopyRefs(worker, caller, fork, *source, {{branch, *tip}});
        }
        QUORATE_TRY(
            service::MirrorRefs(worker, caller, fork, *source, {"refs/heads/", "refs/heads/"}));
        return service::MirrorRefs(worker, caller, fork, *source, {"refs/tags/", "refs/tags/"});
      });
}

Status CreateFork(Context& context, const gitaly::CreateForkRequest& request) {
  const std::string& branch = request.revision();
  QUORATE_TRY(CheckComplete(request.source_repository()));
  QUORATE_TRY(branch.empty() || (branch.starts_with("refs/heads/") && git::IsValidRefName(branch))
                  ? Ok()
                  : Invalid("creating fork: reference is not a branch"));
  const std::string name = context.request().name;
  QUORATE_TRY(CreateCopy(context, name, request.source_repository(), branch));
  return context.Send(gitaly::CreateForkResponse());
}

Status FetchSourceBranch(Context& context, const gitaly::FetchSourceBranchRequest& request) {
  QUORATE_TRY(CheckRevision(request.source_branch()));
  QUORATE_TRY(CheckRevision(request.target_ref()));
  const service::RepositoryHandle& target = context.request().repository;
  const std::optional<ObjectId> expected =
      request.expected_target_old_oid().empty()
          ? std::nullopt
          : std::optional(
                QUORATE_TRY(ParseId(target->format(), request.expected_target_old_oid())));
  const std::unique_ptr<service::ImportSource> source =
      QUORATE_TRY(OpenSource(context, request.source_repository()));
  gitaly::FetchSourceBranchResponse response;
  if (const std::optional<ObjectId> tip =
          QUORATE_TRY(source->FindCommit(request.source_branch()))) {
    const Status copied = service::CopyRefs(context.worker(), context.request().caller, target,
                                            *source, {{request.target_ref(), *tip, expected}});
    // Gitaly has no code of its own for a reference that is not as expected.
    QUORATE_TRY(!copied && txn::ConflictOf(copied.error()) != nullptr
                    ? Error(Code::kInternal, copied.error().message())
                    : copied);
    response.set_result(true);
  }
  return context.Send(response);
}

}  // namespace

Status CreateCopy(Context& context, const std::string& name, const gitaly::Repository& origin,
                  const std::string& branch) {
  const Result<bool> shared = ShareOrigin(context, name, origin, branch);
  const Status created = !shared   ? shared.error()
                         : *shared ? Ok()
                                   : CopyOrigin(context, name, origin, branch);
  return !created && created.error().code() == Code::kAlreadyExists
             ? Refusal(StatusCode::kAlreadyExists, "repository exists already")
             : created;
}

std::vector<Rpc> ForkRpcs() {
  return {
      {"RepositoryService/CreateFork", Needs::kName, Typed<CreateFork>, Rpc::Effect::kWrites},
      {"RepositoryService/FetchSourceBranch", Needs::kReplica, Typed<FetchSourceBranch>,
       Rpc::Effect::kWritesOnce},
  };
}

}  // namespace quorate::gitlab
