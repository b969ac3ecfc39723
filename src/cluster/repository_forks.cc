// RepositoryManager: forks and hidden creations.
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/fault_point.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/housekeeping/fork_lfs_files.h"
#include "cluster/housekeeping/quotas.h"
#include "cluster/other_nodes.h"
#include "cluster/repositories/open_repository.h"
#include "cluster/repositories/unfinished_names.h"
#include "cluster/repository_manager.h"
#include "env/wait.h"
#include "git/repository_name.h"
#include "txn/blocking.h"
#include "txn/purge_list.h"

namespace quorate::cluster {
namespace {

using Found = Result<std::shared_ptr<Repository>>;

constexpr std::chrono::seconds kRemovalTimeout(10);
constexpr std::chrono::milliseconds kPause(200);

// The voters of the origin have its objects. The node that forks must lead, but has no vote while a replica moves to it
// or from it. It then takes the place of a voter, preferably of one that is down.
std::vector<NodeId> ChooseMembersOfFork(std::vector<NodeId> voters, NodeId self,
                                        const peer::Links& links) {
  if (!std::ranges::contains(voters, self)) {
    std::partition(voters.begin(), voters.end(),
                   [&links](NodeId node) { return links.IsAlive(node); });
    voters.back() = self;
  }
  return voters;
}

Result<bool> LacksReferences(Repository& repository) {
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
  bool lacks = true;
  QUORATE_TRY(snapshot.ForEachRef(repository.id(), "refs/", [&lacks](const txn::Ref&) {
    lacks = false;
    return false;
  }));
  return lacks;
}

}  // namespace

Status RepositoryManager::Fork(const ForkOptions& options) {
  QUORATE_TRY(git::CheckRepositoryName(options.to));
  QUORATE_TRY(CheckWritable());
  QUORATE_TRY(deps_.membership.CheckMayLead(options.from));
  deps_.unfinished.BeginFork(options.to);
  // Pruning, a moving replica or a stopping node may spoil an attempt, which then frees the name again.
  Status made;
  env::RetryUntil({.pause = kPause,
                   .attempts = 3,
                   .timeout = std::chrono::seconds(10),
                   .cancelled = env::OnStop(options.cancelled)},
                  [&] {
                    made = MakeFork(options);
                    return made || made.error().code() != Code::kUnavailable ||
                           NoLocalReplicaOf(made.error()) != nullptr ||
                           deps_.catalog.Find(options.to);
                  });
  deps_.unfinished.EndFork(options.to);
  return made;
}

// Each node with a replica of the origin links the objects. Only then do references need them.
Status RepositoryManager::MakeFork(const ForkOptions& options) {
  const std::shared_ptr<Repository> origin =
      QUORATE_TRY(env::Await<Found>([&](FindDone done) { Find(options.from, std::move(done)); }));
  if (options.meant && origin->partition() != *options.meant) {
    return internal::RenamedMeanwhile(options.from);
  }
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(origin->transactions()));
  const auto info = QUORATE_TRY(snapshot.FindRepository(origin->id()));
  if (!info) {
    return Error(Code::kNotFound, fmt::format("there is no repository {}", options.from));
  }
  CreateRepositoryOptions create{
      .name = options.to,
      .format = origin->format(),
      .reuses_name = options.reuses_name,
      .takes_settings = options.takes_settings,
      .origin = QUORATE_INJECTED(injected_bugs, show_unfinished_forks) ? PartitionId{}
                                                                       : origin->partition(),
      .origin_at = info->ref_version,
      .author = options.author,
      .source = options.restored_from.empty() ? options.from : options.restored_from,
      .is_restored = !options.restored_from.empty(),
      .creation = options.creation};
  if (!info->head.symref.empty()) {
    create.default_branch = info->head.symref;
  }
  if (const auto members = origin->transactions().members();
      deps_.others != nullptr && members.voters.size() > 1) {
    create.members =
        ChooseMembersOfFork(NodesOf(members.voters), deps_.metadata.self, *deps_.others->links());
  }
  std::shared_ptr<Repository> fork = QUORATE_TRY(env::Await<Found>(
      [&](FindDone done) { deps_.repositories.Create(std::move(create), std::move(done)); }));
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(transaction.StageObjectOrigin(fork->id(), origin->partition(), snapshot.lsn()));
    const std::vector<git::ObjectId> purged = QUORATE_TRY(txn::ReadPurgeList(snapshot));
    QUORATE_TRY(txn::StagePurgeList(transaction, {purged.begin(), purged.end()}));
    return options.stage_refs(snapshot, fork, transaction);
  };
  const auto fill = [&]() -> Status {
    QUORATE_TRY(deps_.object_tasks.Share(*origin, snapshot.lsn(), *fork));
    QUORATE_TRY(deps_.quotas.CheckArrival(*fork, options.to));
    QUORATE_TRY(txn::AwaitSnapshot(origin->transactions()));
    if (origin->objects().newest_drop() > snapshot.lsn()) {  // Perhaps of a branch in `snapshot`.
      return Error(Code::kUnavailable, "objects were removed meanwhile; try again");
    }
    QUORATE_TRY(deps_.maintenance.CommitAsLeader(*fork, options.actor, stage));
    QUORATE_TRY(ForkLfsFiles(deps_.object_tasks, *origin, snapshot, *fork, options,
                             deps_.metadata.wall_clock));
    if (options.removes_inherited_objects ||
        (options.is_complete && QUORATE_TRY(LacksReferences(*fork)))) {
      QUORATE_FAULT("cluster.fork_before_prune");
      QUORATE_TRY(deps_.maintenance.Prune(*fork, {.cancelled = options.cancelled,
                                                  .without_archive = true,
                                                  .fork_is_complete = options.is_complete}));
    }
    return Ok();
  };
  const Status filled = fill();
  return RevealOrRemove(std::move(fork), filled);
}

Status RepositoryManager::RevealOrRemove(std::shared_ptr<Repository> repository,
                                         const Status& filled) {
  const std::string name = repository->name();
  const PartitionId partition = repository->partition();
  repository.reset();
  if (filled) {
    const auto revealed = env::Await<Status>([&](Callback<Status> done) {
      deps_.catalog.SetState(partition, CatalogRecord::State::kReady, std::move(done));
    });
    return !revealed && revealed.error().code() == Code::kNotFound
               ? Error(Code::kConflict, fmt::format("the creation of {} was cancelled", name))
               : revealed;
  }
  // Waits, so that the name is free when the caller tries again. If the removal fails, the caller
  // still needs the first error.
  static_cast<void>(env::Await<Status>(
      [&](Callback<Status> done) { deps_.unfinished.GiveUpFork(partition, std::move(done)); }));
  return filled;
}

// The catalog treats it as an unfinished fork of the meta partition.
Found RepositoryManager::CreateHidden(CreateRepositoryOptions options) {
  QUORATE_TRY(git::CheckRepositoryName(options.name));
  QUORATE_TRY(CheckDefaultBranch(options.default_branch));
  QUORATE_TRY(CheckWritable());
  QUORATE_TRY(deps_.membership.CheckMayLead());
  const std::string name = options.name;
  options.origin = kMetaPartition;
  deps_.unfinished.BeginFork(name);
  auto created = env::Await<Found>(
      [&](FindDone done) { deps_.repositories.Create(std::move(options), std::move(done)); });
  if (!created) {
    deps_.unfinished.EndFork(name);
  }
  return created;
}

Status RepositoryManager::FinishHidden(std::shared_ptr<Repository> repository,
                                       const Status& filled) {
  const std::string name = repository->name();
  Status finished = RevealOrRemove(std::move(repository), filled);
  deps_.unfinished.EndFork(name);
  return finished;
}

// If its node still works on it, that creation fails.
Status RepositoryManager::RemoveUnfinished(const std::string& name) {
  QUORATE_TRY(txn::AwaitSnapshot(deps_.metadata.meta));
  for (auto left = deps_.metadata.meta.pace().Extend(kRemovalTimeout) / kPause; left > 0; --left) {
    const std::optional<CatalogRecord> record = deps_.catalog.Find(name);
    const bool deleting = record && record->state == CatalogRecord::State::kDeleting;
    if (!deleting && !(record && record->is_unfinished_fork())) {
      return Ok();
    }
    if (deleting || !env::Await<Status>([&](Callback<Status> done) {
          deps_.unfinished.GiveUpFork(record->partition, std::move(done));
        })) {
      env::Sleep(kPause);
    }
  }
  return Error(Code::kUnavailable, fmt::format("{} is still being deleted; try again", name));
}

}  // namespace quorate::cluster
