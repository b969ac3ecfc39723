#include "service/commands/repository_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "access/mirrors.h"
#include "base/bytes.h"
#include "base/field_error.h"
#include "cluster/common/format_choice.h"
#include "cluster/common/replica_holds.h"
#include "cluster/housekeeping/archive_wait.h"
#include "cluster/meta/catalog.h"
#include "env/stage_times.h"
#include "env/wait.h"
#include "git/config/mirror_marks.h"
#include "git/repository_name.h"
#include "service/authorize.h"
#include "service/commands/name_preparation.h"
#include "service/commands/name_reuse.h"
#include "service/commands/rename.h"
#include "service/commands/repeated_creation.h"
#include "service/commands/transact.h"
#include "service/events/record_change.h"
#include "service/push/default_branch.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::service {
namespace {

// If HEAD points at a missing branch, clones check out no files. So the branch must exist, except
// before the first push.
Status StageDefaultBranch(txn::Transaction& transaction, const cluster::Repository& repository,
                          const std::string& branch) {
  const txn::Snapshot& snapshot = transaction.snapshot();
  const bool has_branches = QUORATE_TRY(HasBranches(snapshot, repository.id()));
  if (has_branches && !QUORATE_TRY(snapshot.FindRef(repository.id(), branch)).has_value()) {
    return Error(Code::kNotFound, fmt::format("{} has no branch '{}'; push it first",
                                              repository.name(), Printable(branch)));
  }
  QUORATE_TRY(StageHeadIsChosen(transaction));
  txn::RefValue head;
  head.symref = branch;
  return transaction.StageHead(repository.id(), std::move(head), std::nullopt,
                               has_branches ? txn::HeadTarget::kExisting : txn::HeadTarget::kAny);
}

// Does not open the repository, which may be damaged or on other nodes.
Result<PartitionId> FindForDeletion(cluster::Node& node, const RequestContext& context,
                                    const std::string& name) {
  const txn::Snapshot meta = QUORATE_TRY(txn::AwaitSnapshot(node.meta()));
  QUORATE_TRY(Authorize(node.access(), context, Action::kDelete, name));
  QUORATE_TRY(CheckIsNotFormer(node.access(), name));
  const std::optional<cluster::CatalogRecord> record = QUORATE_TRY(cluster::ReadRecord(meta, name));
  if (!record) {
    return Error(Code::kNotFound, fmt::format("there is no repository {}", name));
  }
  return record->partition;
}

}  // namespace

Result<RepositoryHandle> CreateRepository(const Services& services, const RequestContext& context,
                                          cluster::CreateRepositoryOptions options) {
  cluster::Node& node = services.deps.node;
  QUORATE_TRY(AboutField("name", git::CheckRepositoryName(options.name)));
  QUORATE_TRY(Authorize(node.access(), context, Action::kCreate, options.name));
  const bool reuses_name = options.reuses_name;
  if (reuses_name) {
    const NameReuse reuse = QUORATE_TRY(AuthorizeNameReuse(node.metadata(), context, options.name));
    options.reuses_name = reuse.is_former;
    options.takes_settings = reuse.is_reserved;
  }
  options.author = context.author();
  options.creation = QUORATE_TRY(CreationBy(context));
  const env::StageTimer timer(env::Stage::kReplication);
  RepositoryHandle made =
      QUORATE_TRY(env::Await<Result<RepositoryHandle>>([&](cluster::FindDone done) {
        node.repositories().Create(std::move(options), std::move(done));
      }));
  QUORATE_TRY(reuses_name ? AnnounceNameReuse(node.metadata()) : Ok());
  EndPreparationEarly(node, context.actor, made->name());
  return cluster::HoldReplica(std::move(made));  // An import or a restore goes on to fill it.
}

Status KeepNamedDefaults(const Services& services, const RequestContext& context,
                         cluster::Repository& repository, NamedDefaults named) {
  if (!named.branch && !named.format) {
    return Ok();
  }
  const auto stage = [named](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(named.branch ? StageHeadIsChosen(transaction) : Ok());
    return named.format ? transaction.StageKey(std::string(cluster::kFormatChoiceKey), std::nullopt,
                                               std::string(cluster::kFormatIsChosen))
                        : Ok();
  };
  QUORATE_TRY(txn::AfterCommit(Transact(services, context, Action::kCreate, repository, stage)));
  return Ok();
}

Status DeleteRepository(const Services& services, const RequestContext& context,
                        const std::string& name, const DeletionOptions& options) {
  cluster::Node& node = services.deps.node;
  // The name may go to another repository during the wait for the archive.
  const PartitionId meant = QUORATE_TRY(FindForDeletion(node, context, name));
  if (options.without_majority == cluster::WithoutMajority::kDelete || options.without_archive) {
    QUORATE_TRY(Authorize(node.access(), context, Action::kManageCluster));
    if (!services.options.archive.target.empty()) {
      services.deps.logger.Warn("deletion does not wait for the archive", {{"repository", name}});
    }
  } else if (const Status archived = node.archive_wait().Await(name); !archived) {
    return FieldError("without_archive",
                      name + " is not deleted, because the archive may lack its last pushes (" +
                          archived.error().message() +
                          "). Try again later. An administrator can add \"without_archive\"",
                      Code::kUnavailable);
  }
  if (const Status ended = EndPreparation(node.metadata(), context.actor, name); !ended) {
    return Error(Code::kUnavailable,
                 fmt::format("{} is not deleted: {}", name, ended.error().message()));
  }
  // Any node may commit the deletion, so the catalog must know its author. A full disk needs the
  // deletion all the more.
  const cluster::EventFeed& events = node.metadata().events;
  const bool is_seen = node.catalog().Knows(name);  // A hidden one holds the event of its creation.
  const access::Event event{.type = "repository.deleted", .author = context.author()};
  if (const Status held = is_seen ? events.Hold(meant, event) : Ok();
      !held && held.error().code() != Code::kResourceExhausted) {
    return Error(Code::kUnavailable,
                 fmt::format("{} is not deleted: {}", name, held.error().message()));
  }
  const env::StageTimer timer(env::Stage::kReplication);
  auto deleted = env::Await<Status>([&](Callback<Status> done) {
    node.repositories().Delete(name, std::move(done), options.without_majority, meant);
  });
  if (is_seen && cluster::OutcomeOfChange(deleted) == cluster::EventFeed::Outcome::kNothingDone) {
    static_cast<void>(events.Hold(meant, std::nullopt));  // The next deletion replaces it.
  }
  return deleted;
}

Status SetDefaultBranch(const Services& services, const RequestContext& context,
                        cluster::Repository& repository, const std::string& branch) {
  const std::string full_name = FullBranchName(branch);
  QUORATE_TRY(AboutField("default_branch", cluster::CheckDefaultBranch(full_name)));
  const bool is_pulled = !std::ranges::all_of(
      *services.deps.node.access().MirrorsOf(repository.name()), &access::Mirror::pushes);
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(StageDefaultBranch(transaction, repository, full_name));
    return is_pulled ? transaction.StageConfig(repository.id(), git::kKeptHeadVariable,
                                               std::nullopt, {full_name})
                     : Ok();
  };
  return txn::StatusOf(RecordChange<txn::CommitOutcome>(
      services, context,
      RepositoryEvent("repository.changed", context, repository, {{"default_branch", full_name}}),
      [&] { return Transact(services, context, Action::kConfigure, repository, stage); }));
}

}  // namespace quorate::service
