// Forks, hidden creations, and what leaves a repository for good.
#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/codes.h"
#include "base/fault_point.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/housekeeping/fork_lfs_files.h"
#include "cluster/housekeeping/remember_purged.h"
#include "cluster/internal/node_impl.h"
#include "cluster/partition/history_age.h"
#include "cluster/repositories/open_repository.h"
#include "env/wait.h"
#include "git/object/lfs_pointer.h"
#include "txn/blocking.h"
#include "txn/purge_list.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

using Found = Result<std::shared_ptr<Repository>>;

// To become the leader.
constexpr int kAttempts = 50;
constexpr std::chrono::milliseconds kPause(200);

int CountAttempts(const txn::TransactionManager& group) {
  return static_cast<int>(group.pace().Extend(kAttempts * kPause) / kPause);
}

env::Retry RetryWhileOpen(Repository& repository) {
  return env::Retry({.pause = kPause,
                     .attempts = CountAttempts(repository.transactions()),
                     .cancelled = env::OnStop(repository.closing())});
}

// The voters of the origin have its objects. The node that forks must lead, but has no vote while a replica moves to it
// or from it. It then takes the place of a voter, preferably of one that is down.
std::vector<NodeId> ChooseMembersOfFork(std::vector<NodeId> voters, NodeId self,
                                        const peer::Links& links) {
  if (std::ranges::find(voters, self) == voters.end()) {
    std::partition(voters.begin(), voters.end(),
                   [&links](NodeId node) { return links.IsAlive(node); });
    voters.back() = self;
  }
  return voters;
}

// An election or an administrator may take the leadership away before or during the commit. The transaction is then
// staged again after `take_lead`.
template <class TakeLead, class Stage>
Status CommitAsLeader(Repository& repository, const std::string& actor, const TakeLead& take_lead,
                      const Stage& stage) {
  QUORATE_TRY(take_lead());
  env::Retry retry = RetryWhileOpen(repository);
  const auto recovers = [&](const Error& error) {
    return WasInterrupted(error.code()) && retry.Pause() && take_lead();
  };
  return txn::StatusOf(txn::RunTransaction(repository.transactions(),
                                           {.actor = actor, .recovers = recovers}, stage));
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

Status Node::Impl::Fork(const ForkOptions& options) {
  unfinished_->BeginFork(options.to);
  // Pruning, a moving replica or a stopping node may spoil an attempt, which then frees the name again.
  Status made;
  env::RetryUntil({.pause = kPause,
                   .attempts = 3,
                   .timeout = std::chrono::seconds(10),
                   .cancelled = env::OnStop(options.cancelled)},
                  [&] {
                    made = MakeFork(options);
                    return made || made.error().code() != Code::kUnavailable ||
                           NoLocalReplicaOf(made.error()) != nullptr || catalog_->Find(options.to);
                  });
  unfinished_->EndFork(options.to);
  return made;
}

// Each node with a replica of the origin links the objects. Only then do references need them.
Status Node::Impl::MakeFork(const ForkOptions& options) {
  const std::shared_ptr<Repository> origin = QUORATE_TRY(
      env::Await<Found>([&](FindDone done) { FindRepository(options.from, std::move(done)); }));
  if (options.meant && origin->partition() != *options.meant) {
    return internal::RenamedMeanwhile(options.from);
  }
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(origin->transactions()));
  const auto info = QUORATE_TRY(snapshot.FindRepository(origin->id()));
  if (!info) {
    return Error(Code::kNotFound, fmt::format("there is no repository {}", options.from));
  }
  CreateRepositoryOptions create{.name = options.to,
                                 .format = origin->format(),
                                 .reuses_name = options.reuses_name,
                                 .takes_settings = options.takes_settings,
                                 .origin = QUORATE_INJECTED(injected_bugs, show_unfinished_forks)
                                               ? PartitionId{}
                                               : origin->partition(),
                                 .origin_at = info->ref_version};
  if (!info->head.symref.empty()) {
    create.default_branch = info->head.symref;
  }
  if (const auto members = origin->transactions().members();
      others_ != nullptr && members.voters.size() > 1) {
    create.members = ChooseMembersOfFork(NodesOf(members.voters), id(), *others_->links());
  }
  std::shared_ptr<Repository> fork = QUORATE_TRY(env::Await<Found>(
      [&](FindDone done) { repositories_->Create(std::move(create), std::move(done)); }));
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(transaction.StageObjectOrigin(fork->id(), origin->partition(), snapshot.lsn()));
    const std::vector<git::ObjectId> purged = QUORATE_TRY(txn::ReadPurgeList(snapshot));
    QUORATE_TRY(txn::StagePurgeList(transaction, {purged.begin(), purged.end()}));
    return options.stage_refs(snapshot, fork, transaction);
  };
  const auto fill = [&]() -> Status {
    QUORATE_TRY(object_tasks_->Share(*origin, snapshot.lsn(), *fork));
    QUORATE_TRY(quotas_->CheckArrival(*fork, options.to));
    QUORATE_TRY(txn::AwaitSnapshot(origin->transactions()));
    if (origin->objects().newest_drop() > snapshot.lsn()) {  // Perhaps of a branch in `snapshot`.
      return Error(Code::kUnavailable, "objects were removed meanwhile; try again");
    }
    QUORATE_TRY(CommitAsLeader(
        *fork, options.actor, [&] { return TakeLead(*fork); }, stage));
    QUORATE_TRY(ForkLfsFiles(*object_tasks_, *origin, snapshot, *fork, options, env_.wall));
    if (options.removes_inherited_objects ||
        (options.is_complete && QUORATE_TRY(LacksReferences(*fork)))) {
      QUORATE_FAULT("cluster.fork_before_prune");
      QUORATE_TRY(Prune(*fork, {.cancelled = options.cancelled,
                                .without_archive = true,
                                .fork_is_complete = options.is_complete}));
    }
    return Ok();
  };
  const Status filled = fill();
  return RevealOrRemove(std::move(fork), filled);
}

Status Node::Impl::RevealOrRemove(std::shared_ptr<Repository> repository, const Status& filled) {
  const std::string name = repository->name();
  const PartitionId partition = repository->partition();
  repository.reset();
  if (filled) {
    const auto revealed = env::Await<Status>([&](Callback<Status> done) {
      catalog_->SetState(partition, CatalogRecord::State::kReady, std::move(done));
    });
    return !revealed && revealed.error().code() == Code::kNotFound
               ? Error(Code::kConflict, fmt::format("the creation of {} was cancelled", name))
               : revealed;
  }
  // Waits, so that the name is free when the caller tries again. If the removal fails, the caller
  // still needs the first error.
  static_cast<void>(env::Await<Status>(
      [&](Callback<Status> done) { unfinished_->GiveUpFork(partition, std::move(done)); }));
  return filled;
}

// The catalog treats it as an unfinished fork of the meta partition.
Found Node::Impl::CreateHidden(CreateRepositoryOptions options) {
  const std::string name = options.name;
  options.origin = kMetaPartition;
  unfinished_->BeginFork(name);
  auto created = env::Await<Found>(
      [&](FindDone done) { repositories_->Create(std::move(options), std::move(done)); });
  if (!created) {
    unfinished_->EndFork(name);
  }
  return created;
}

Status Node::Impl::FinishHidden(std::shared_ptr<Repository> repository, const Status& filled) {
  const std::string name = repository->name();
  Status finished = RevealOrRemove(std::move(repository), filled);
  unfinished_->EndFork(name);
  return finished;
}

// If its node still works on it, that creation fails.
Status Node::Impl::RemoveUnfinished(const std::string& name) {
  QUORATE_TRY(txn::AwaitSnapshot(meta_->transactions()));
  for (int attempt = 0; attempt < CountAttempts(meta_->transactions()); ++attempt) {
    const std::optional<CatalogRecord> record = catalog_->Find(name);
    const bool deleting = record && record->state == CatalogRecord::State::kDeleting;
    if (!deleting && !(record && record->is_unfinished_fork())) {
      return Ok();
    }
    if (deleting || !env::Await<Status>([&](Callback<Status> done) {
          unfinished_->GiveUpFork(record->partition, std::move(done));
        })) {
      env::Sleep(kPause);
    }
  }
  return Error(Code::kUnavailable, fmt::format("{} is still being deleted; try again", name));
}

// Changes of objects are not passed on to a leader.
Status Node::Impl::TakeLead(Repository& repository) {
  for (env::Retry retry = RetryWhileOpen(repository);
       !repository.transactions().status().leading;) {
    // There may be no leader just now.
    static_cast<void>(TransferLeadership(repository.partition(), id()));
    if (!retry.Pause()) {
      return Error(Code::kUnavailable,
                   fmt::format("this node cannot lead {} now; try again", repository.name()));
    }
  }
  return Ok();
}

Result<PruneReport> Node::Impl::Prune(Repository& repository, PruneOptions options) {
  if (!options.without_archive) {
    static_cast<void>(
        archive_.CatchUp(repository.name()));  // Otherwise the report says that objects stay.
    options.archived = archive_.ArchivedUpTo(repository.partition());
  }
  const bool counts_age =
      options.grace.count() > 0 && options.named.empty() && options.named_lfs_files.empty();
  if (counts_age) {
    const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
    options.last_old = QUORATE_TRY(FindLastOld(snapshot, *running_time_, options.grace));
  }
  std::optional<ChosenLeaders::Hold> hold;
  if (others_ != nullptr) {
    hold.emplace(others_->services().chosen_leaders(), repository.partition());
  }
  for (env::Retry retry = RetryWhileOpen(repository);;) {
    Result<PruneReport> report = repository.Prune(options);
    if (report) {
      const Result<txn::Snapshot> applied = txn::AwaitSnapshot(repository.transactions());
      QUORATE_TRY(report->entry == Lsn{} ? applied : txn::AfterCommit(applied));
      if (counts_age && !options.fork_is_complete) {
        report->waits_for_version = !running_time_->ages_data();
        // The next call can then tell the age of today's changes. After a failure, housekeeping stamps them.
        static_cast<void>(StampChanges(repository.transactions(), *running_time_));
      }
      return report;
    }
    if (report.error().code() != Code::kNotLeader) {
      return report;
    }
    const Status asked = TransferLeadership(repository.partition(), id());
    static_cast<void>(asked);  // There may be no leader just now.
    if (!retry.Pause()) {
      return report;
    }
  }
}

Result<PurgeReport> Node::Impl::Purge(Repository& repository,
                                      const std::vector<git::ObjectId>& objects,
                                      std::stop_token cancelled,
                                      const std::function<void(std::string_view)>& on_step,
                                      Erasure erasure) {
  PruneOptions options{.grace = options_.prune_grace,
                       .cancelled = std::move(cancelled),
                       .on_step = on_step,
                       .archived = archive_.ArchivedUpTo(repository.partition()),
                       .without_archive = true};
  if (repository.objects().has_inherited_objects()) {
    QUORATE_TRY(Prune(repository, options));
  }
  for (const git::ObjectId& id : objects) {
    if (id.format() == repository.format()) {
      options.named.push_back(id);
    }
    if (const auto file = git::ParseLfsId(id.ToHex())) {
      options.named_lfs_files.push_back(*file);
    }
  }
  PurgeReport report{.removed = QUORATE_TRY(Prune(repository, options)), .missed = {}};
  if (report.removed.still_reached.empty() && version_.in_use() >= kVersionOfPurgedIds &&
      !QUORATE_TRY(RememberPurged(repository, objects, options.cancelled))) {
    report.removed = QUORATE_TRY(Prune(repository, options));  // No write brings them a third time.
  }
  if (report.removed.still_reached.empty()) {
    // Also if there was nothing to remove: an earlier call may have been cut off, or have missed a node.
    const Lsn entry = repository.transactions().status().applied;
    report.missed = object_tasks_->Erase(repository, entry, erasure, on_step);
    if (others_ != nullptr) {
      others_->services().missed_purges().Note(repository.partition(), entry, report.missed);
    }
  }
  return report;
}

Status Node::Fork(const ForkOptions& options) {
  QUORATE_TRY(CheckRepositoryName(options.to));
  QUORATE_TRY(CheckWritable());
  QUORATE_TRY(CheckMayLead(options.from));
  return impl_->Fork(options);
}

std::vector<PartitionId> Node::ListFamily(PartitionId partition) const {
  return impl_->catalog().ListFamily(partition, std::numeric_limits<std::size_t>::max());
}

Result<std::shared_ptr<Repository>> Node::CreateHidden(CreateRepositoryOptions options) {
  QUORATE_TRY(CheckRepositoryName(options.name));
  QUORATE_TRY(CheckDefaultBranch(options.default_branch));
  QUORATE_TRY(CheckWritable());
  QUORATE_TRY(CheckMayLead());
  return impl_->CreateHidden(std::move(options));
}

Status Node::FinishHidden(std::shared_ptr<Repository> repository, const Status& filled) {
  return impl_->FinishHidden(std::move(repository), filled);
}

Status Node::RemoveUnfinished(const std::string& name) {
  return impl_->RemoveUnfinished(name);
}

Result<PruneReport> Node::Prune(Repository& repository, const PruneOptions& options) {
  QUORATE_TRY(CheckMayLead(repository.name()));
  return impl_->Prune(repository, options);
}

std::chrono::microseconds Node::prune_grace() const {
  return impl_->prune_grace();
}

Result<objects::RepackReport> Node::Repack(Repository& repository, const RepackOptions& options,
                                           std::vector<NodeId>& missed) {
  Result<objects::RepackReport> report = objects::RepackReport();
  const auto here = [&] { report = repository.Repack(options); };
  if (options.unshares) {
    missed = impl_->object_tasks().Unshare(repository, here, options.cancelled);
  } else {
    here();
  }
  return report;
}

Result<PurgeReport> Node::Purge(Repository& repository, const std::vector<git::ObjectId>& objects,
                                std::stop_token cancelled,
                                const std::function<void(std::string_view)>& on_step,
                                Erasure erasure) {
  QUORATE_TRY(CheckMayLead(repository.name()));
  return impl_->Purge(repository, objects, std::move(cancelled), on_step, erasure);
}

Result<CheckReport> Node::Check(Repository& repository, const CheckOptions& options) {
  return impl_->replica_checks().Run(repository, options);
}

void Node::ReplaceReplica(Repository& repository) {
  impl_->replica_checks().GiveUp(repository);
}

Quotas& Node::quotas() {
  return impl_->quotas();
}

void Node::OnErased(std::function<void()> forget) {
  impl_->object_tasks().OnErased(std::move(forget));
}

}  // namespace quorate::cluster
