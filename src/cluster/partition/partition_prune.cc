// How objects are removed that nobody needs: the leader finds them, a second witness confirms that, and an entry of the log
// removes them on every replica.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/fault_point.h"
#include "base/injected_bug.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/partition/held_objects.h"
#include "cluster/partition/kept_tips.h"
#include "cluster/partition/lfs_prune.h"
#include "cluster/partition/partition.h"
#include "cluster/partition/released_lfs_files.h"
#include "cluster/partition/removal_witness.h"
#include "cluster/partition/unsettled_copies.h"
#include "env/wait.h"
#include "objects/lfs_store.h"
#include "txn/blocking.h"
#include "txn/lfs_records.h"
#include "txn/purge_list.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

constexpr int kAttempts = 5;                  // To find objects that no push wants meanwhile.
constexpr std::size_t kNamesMax = 100 << 20;  // Of one entry.
// While leadership is handed over, commits are refused. That ends within an election timeout.
constexpr int kHandOverPauses = 30;
constexpr std::chrono::milliseconds kHandOverPause(100);

// Whether a reference was moved after an entry to an object of the plan.
Result<bool> IsWanted(const txn::Snapshot& snapshot, Lsn after, const objects::DropPlan& plan) {
  bool wanted = false;
  QUORATE_TRY(snapshot.ForEachEvent(kFirstRepository, [&](const txn::RefEvent& event) {
    if (event.lsn <= after) {
      return false;
    }
    wanted = event.after && event.after->symref.empty() && plan.Contains(event.after->id);
    return !wanted;
  }));
  return wanted;
}

// Whether no push after the entry `planned_at` needs an object of the plan.
Result<bool> IsUnused(objects::DropPlan& plan, Lsn planned_at, const txn::Snapshot& now) {
  return QUORATE_TRY(plan.StillHolds()) && !QUORATE_TRY(IsWanted(now, planned_at, plan));
}

// Those of the named LFS files that exist, and that no pointer was found for.
Result<objects::Removal> FindUnreachedLfsFiles(txn::TransactionManager& transactions,
                                               const PruneOptions& options,
                                               const PruneReport& report) {
  objects::Removal removal;
  const txn::Snapshot snapshot = QUORATE_TRY(transactions.LocalSnapshot());
  for (const Sha256Digest& id : options.named_lfs_files) {
    if (QUORATE_TRY(txn::FindLfsFile(snapshot, id))) {
      removal.lfs_files.insert(id);
    }
  }
  for (const auto& [blob, file] : report.reached_pointers) {
    removal.lfs_files.erase(file);
  }
  return removal;
}

Error BeingRestored() {
  return Error(Code::kUnavailable, "the repository is being restored");
}

Retention RetentionOf(const PruneOptions& options) {
  if (!options.named.empty() || !options.named_lfs_files.empty()) {
    // Named ones go at once, even if a reference pointed at them a moment ago.
    return {.last_old = Retention::kPurge, .archived = options.archived};
  }
  if (options.grace.count() == 0) {
    return {.archived = options.archived};
  }
  return {.last_old = options.last_old, .archived = options.archived};
}

// Returns the current state, without the holds that are too old.
Result<txn::Snapshot> BeginPrune(txn::TransactionManager& transactions,
                                 const Retention& retention) {
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(transactions));
  if (!transactions.status().leading) {
    return Error(Code::kNotLeader, "another node leads the repository");
  }
  if (QUORATE_TRY(snapshot.FindKey(kRestoreKey))) {
    return BeingRestored();
  }
  if (!retention.purges()) {
    QUORATE_TRY(ReleaseHeldUpTo(transactions, std::min(retention.last_old, snapshot.lsn())));
  }
  return transactions.LocalSnapshot();
}

// A file that no replica has intact serves no reference, and its record stops the archive and forks. So
// its pointers do not keep it from a purge.
Status OverlookLostLfsFiles(Partition& partition, const PruneOptions& options,
                            const std::stop_token& cancelled, PruneReport& report) {
  for (const auto& [blob, file] : report.reached_pointers) {
    const Status intact = std::ranges::contains(options.lost_lfs_files, file)
                              ? Error(Code::kCorruption, "the bucket has lost it")
                              : partition.EnsureLfsFile(file, cancelled);
    if (cancelled.stop_requested()) {
      return Error(Code::kCancelled, "the purge was stopped");
    }
    if (intact) {
      continue;
    }
    if (intact.error().code() != Code::kCorruption) {
      return Error(intact.error().code(), fmt::format("cannot tell whether LFS file {} is lost: {}",
                                                      file.ToHex(), intact.error().message()));
    }
    std::erase(report.still_reached, blob);
  }
  return Ok();
}

// A shared pack may keep dropped objects that are not on the purge list, such as those that only the origin has. Without
// a list, all count as purged.
Result<bool> HasBytesToErase(Partition& partition, Erasure erasure) {
  objects::ObjectStore& store = partition.objects();
  if (!store.has_dropped()) {
    return false;
  }
  if (erasure == Erasure::kOwnPacks) {
    return store.HasDroppedInOwnPacks();
  }
  std::vector<git::ObjectId> purged =
      QUORATE_TRY(txn::ReadPurgeList(QUORATE_TRY(partition.transactions().LocalSnapshot())));
  if (purged.empty()) {
    return true;
  }
  std::erase_if(purged, [&store](const git::ObjectId& id) {
    return id.format() != store.format() || !store.IsDropped(id);
  });
  // A relative may link a pack, or let go of it, between two of these looks.
  return QUORATE_TRY(store.SharesAnyOf(purged)) || QUORATE_TRY(store.HasDroppedInOwnPacks()) ||
         QUORATE_TRY(store.SharesAnyOf(purged));
}

}  // namespace

Result<PruneReport> Partition::PruneObjects(const PruneOptions& options) {
  if (objects_ != nullptr && QUORATE_TRY(objects_->HasLooseObjects())) {
    QUORATE_TRY(RepackObjects({.cancelled = options.cancelled}));
  }
  const bool purges = !options.named.empty() || !options.named_lfs_files.empty();
  purges_waiting_ += purges ? 1 : 0;
  const MutexLock lock(repack_mutex_);  // Packs must stay as they are.
  purges_waiting_ -= purges ? 1 : 0;
  if (objects_ == nullptr || end_repack_.stop_requested()) {
    return Error(Code::kUnavailable, "the repository is being closed");
  }
  std::stop_source cancelled;
  const auto cancel = [&cancelled] { cancelled.request_stop(); };
  const std::stop_callback by_caller(options.cancelled, cancel);
  const std::stop_callback by_stop(end_repack_.get_token(), cancel);
  const Retention retention = RetentionOf(options);
  if (!purges && options.grace.count() == 0 && !has_others() && !objects_->CompareInventory()) {
    QUORATE_TRY(AcceptLossOfUnneeded(cancelled.get_token()));
  }
  PruneReport report;
  if (!options.named_lfs_files.empty()) {
    report = QUORATE_TRY(PlanLfsPurge(options, cancelled.get_token()));
  }
  std::set<Sha256Digest> released;
  if (report.still_reached.empty() && (!purges || !options.named.empty())) {
    report = QUORATE_TRY(DropObjects(options, retention, cancelled.get_token(), released));
  }
  Status files = report.still_reached.empty()
                     ? PurgeLfsFiles(*transactions_, options.named_lfs_files, report)
                     : Ok();
  // The pointers go first. After a crash or a failure here, the next pruning removes the files.
  const auto prune_files = [&]() -> Status {
    if (!purges) {
      released = QUORATE_TRY(FindPrunableLfsFiles(*transactions_, *objects_, std::move(released),
                                                  cancelled.get_token()));
    }
    if (!options.lfs_without_pointers && released.empty()) {
      return Ok();
    }
    QUORATE_FAULT("cluster.prune_before_lfs");
    const auto confirm = [&](const std::set<Sha256Digest>& ids,
                             const std::function<Result<bool>()>& still_holds) {
      return AskWitness(retention, {.lfs_files = ids}, still_holds, cancelled.get_token());
    };
    // A purge does not wait for the archive.
    QUORATE_TRY(PruneLfsFiles(*transactions_, *objects_,
                              options.lfs_without_pointers ? nullptr : &released,
                              purges ? Retention{.last_old = Retention::kPurge} : retention,
                              confirm, cancelled.get_token(), report));
    static_cast<void>(ForgetRemovedLfsFiles(*transactions_));  // An obsolete key does no harm.
    return Ok();
  };
  files = files ? prune_files() : files;
  QUORATE_TRY(report.entry != Lsn{} && !files && files.error().code() == Code::kUnavailable
                  ? txn::AfterCommit(files)
                  : files);
  if (!purges) {
    Report(Finding::kPruned);
  }
  if (report.lfs_files > 0) {
    env_.logger.Info(
        "LFS files removed",
        {{"partition", id().value}, {"files", report.lfs_files}, {"entry", report.entry.value}});
  }
  CorrectUsage();
  return report;
}

// The only replica has no source for lost packs. If its references do without them, pruning removes whatever does not.
Status Partition::AcceptLossOfUnneeded(const std::stop_token& cancelled) {
  objects::ConnectivityRequest request =
      QUORATE_TRY(ConnectivityOf(transactions_->LocalSnapshot()));
  request.cancelled = [&cancelled] { return cancelled.stop_requested(); };
  QUORATE_TRY(objects_->AcceptLoss(request));
  env_.logger.Warn("loss of unneeded objects accepted", {{"partition", id().value}});
  return Ok();
}

// False: a push has come to need something of `removal`, so the caller must plan again.
Result<bool> Partition::AskWitness(const Retention& retention, objects::Removal removal,
                                   const std::function<Result<bool>()>& still_holds,
                                   const std::stop_token& cancelled) {
  if (removal.objects.empty() && removal.lfs_files.empty()) {
    return true;
  }
  // A purge waits for no other node, not even through the pruning before it.
  const Status confirmed =
      ConfirmRemoval(*this, retention, std::move(removal),
                     {.links = retention.purges() ? nullptr : options_.links,
                      .stops_waiting = [this] { return purges_waiting_ > 0; },
                      .cancelled = [&cancelled] { return cancelled.stop_requested(); }});
  if (confirmed || confirmed.error().code() != Code::kConflict) {
    QUORATE_TRY(confirmed);
    return true;
  }
  QUORATE_TRY(
      txn::AwaitSnapshot(*transactions_));  // This replica has all that the witness has seen.
  if (!QUORATE_TRY(still_holds())) {
    return false;
  }
  const Error dispute(Code::kCorruption,
                      "a second check contradicts the plan: " + confirmed.error().message());
  Report(Finding::kDispute, dispute.message());
  // An index that was built from a damaged one has a valid checksum.
  QUORATE_TRY(objects_->DiscardIndexes(dispute));
  return dispute;
}

// The named LFS files may go if the report has nothing that is still reached.
Result<PruneReport> Partition::PlanLfsPurge(const PruneOptions& options,
                                            const std::stop_token& cancelled) {
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    const Lsn planned_at = QUORATE_TRY(txn::AwaitSnapshot(*transactions_)).lsn();
    PruneReport report;
    QUORATE_TRY(
        FindReachedLfsFiles(*transactions_, *objects_, options.named_lfs_files, cancelled, report));
    QUORATE_TRY(OverlookLostLfsFiles(*this, options, cancelled, report));
    objects::Removal removal = QUORATE_TRY(FindUnreachedLfsFiles(*transactions_, options, report));
    const auto still_holds = [&] { return transactions_->status().applied == planned_at; };
    if (!report.still_reached.empty() ||
        QUORATE_TRY(AskWitness({.last_old = Retention::kPurge}, std::move(removal), still_holds,
                               cancelled))) {
      return report;
    }
  }
  return Error(Code::kUnavailable, "purge aborted: concurrent pushes use the files; try again");
}

Result<PruneReport> Partition::DropObjects(const PruneOptions& options, const Retention& retention,
                                           const std::stop_token& cancelled,
                                           std::set<Sha256Digest>& released_lfs_files) {
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    const txn::Snapshot snapshot = QUORATE_TRY(BeginPrune(*transactions_, retention));
    KeptTips tips = QUORATE_TRY(FindKeptTips(snapshot, retention));
    // A fork gets its objects before its references, which may need all of them.
    if (objects_->has_inherited_objects() && options.named.empty() && tips.references.empty() &&
        tips.recent.empty() && !options.fork_is_complete) {
      return PruneReport{};
    }
    objects::ForkStart start =
        QUORATE_TRY(FindForkStart(snapshot, retention, objects_->has_inherited_objects()));
    const std::unique_ptr<objects::DropPlan> plan =
        QUORATE_TRY(objects_->PlanDrop({.references = tips.references,
                                        .tips = std::move(tips.recent),
                                        .named = options.named,
                                        .cancelled = cancelled,
                                        .on_step = options.on_step,
                                        .fork = std::move(start)}));
    PruneReport report{.objects = plan->names().size() / git::RawSize(format()),
                       .entry = {},
                       .still_reached = plan->still_reached(),
                       .waits_for_archive = tips.for_archive};
    const bool strangers = objects_->has_inherited_objects() && options.named.empty();
    if ((report.objects == 0 && !strangers) || !report.still_reached.empty()) {
      return report;
    }
    if (plan->names().size() > kNamesMax) {
      return Error(Code::kResourceExhausted, "more objects than fit into one entry of the log");
    }
    QUORATE_CHECK(std::ranges::none_of(tips.references,
                                       std::bind_front(&objects::DropPlan::Contains, plan.get())));
    const auto still_holds = [&]() -> Result<bool> {
      return IsUnused(*plan, snapshot.lsn(), QUORATE_TRY(transactions_->LocalSnapshot()));
    };
    if (!QUORATE_INJECTED(injected_bugs, drop_wanted_objects) &&
        !QUORATE_TRY(AskWitness(retention, {.objects = plan->names()}, still_holds, cancelled))) {
      continue;
    }
    LfsRelease release = QUORATE_TRY(RecordLfsRelease(*transactions_, *objects_, *plan, cancelled));
    if (const std::optional<Lsn> entry = QUORATE_TRY(CommitDrop(*plan, snapshot.lsn()))) {
      report.entry = *entry;
      if (retention.purges() || !release.names_store) {
        released_lfs_files = std::move(release.files);
      }
      env_.logger.Info(
          "objects removed",
          {{"partition", id().value}, {"objects", report.objects}, {"entry", entry->value}});
      return report;
    }
  }
  return Error(Code::kUnavailable, "prune aborted: concurrent pushes use the objects; try again");
}

// Nothing: a push needs an object of the plan.
Result<std::optional<Lsn>> Partition::CommitDrop(objects::DropPlan& plan, Lsn planned_at) {
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    if (end_repack_.stop_requested()) {
      return Error(Code::kUnavailable, "the repository is being closed");
    }
    if (!QUORATE_TRY(IsUnused(plan, planned_at, transaction.snapshot())) &&
        !QUORATE_INJECTED(injected_bugs, drop_wanted_objects)) {
      return Error(Code::kConflict, "a push needs the objects");
    }
    // Every push moves a reference, so one that comes in between is a conflict.
    QUORATE_TRY(transaction.DeclareRefPrefixRead(kFirstRepository, ""));
    QUORATE_TRY(transaction.FindHead(kFirstRepository));
    if (QUORATE_TRY(transaction.FindKey(kRestoreKey))) {
      return BeingRestored();
    }
    QUORATE_TRY(StageReleaseOf(plan, transaction));
    return transaction.StageObjectDrop(kFirstRepository, plan.names());
  };
  // After the pause, the next attempt finds the entry if it was committed. Otherwise it fails if
  // another node leads.
  env::Retry hand_over({.pause = kHandOverPause, .attempts = kHandOverPauses});
  const auto recovers = [&hand_over](const Error& error) {
    return (error.code() == Code::kUnavailable || error.code() == Code::kOutcomeUnknown) &&
           hand_over.Pause();
  };
  const Result<txn::CommitOutcome> outcome = txn::RunTransaction(
      *transactions_, {.isolation = txn::Isolation::kSerializable, .recovers = recovers}, stage);
  if (!outcome && outcome.error().code() == Code::kConflict) {
    return std::optional<Lsn>();
  }
  // An entry that was found again has no LSN, but this replica has applied it.
  const Lsn entry = QUORATE_TRY(outcome).lsn;
  return std::optional(entry == Lsn{} ? transactions_->status().applied : entry);
}

Status Partition::EraseRemoved(Lsn entry, Erasure erasure) {
  constexpr std::chrono::minutes kTimeout(20);  // For clones that read the old packs.
  env::Retry retry({.pause = std::chrono::milliseconds(100), .timeout = kTimeout});
  const auto wait = [&]() -> Status {
    if (end_repack_.stop_requested()) {
      return Error(Code::kUnavailable, "the repository is being closed");
    }
    if (!retry.Pause()) {
      return Error(
          Code::kDeadlineExceeded,
          "a clone, a check or a backup still reads an older state, or a node lacks the entry");
    }
    return Ok();
  };
  for (;;) {
    QUORATE_TRY(transactions_->SyncObjects());
    transactions_->ForgetLog();
    const Result<objects::RepackReport> swept = RepackObjects(
        {.unshares = erasure == Erasure::kAllPacks, .omits_shared = erasure == Erasure::kOwnPacks});
    QUORATE_TRY(SweepLfsFiles());
    const Lsn truncated = QUORATE_TRY(stores_->logs->FindTruncated(options_.storage_id)).lsn;
    const bool has_bytes = QUORATE_TRY(HasBytesToErase(*this, erasure));
    // LFS files go without a repack, so a full disk does not keep them.
    const bool packs_are_clean =
        !has_bytes && (swept || swept.error().code() == Code::kResourceExhausted);
    if (packs_are_clean && truncated >= entry && !objects_->lfs().has_dropped()) {
      break;
    }
    if (!packs_are_clean && !swept && swept.error().code() != Code::kUnavailable) {
      return swept.error();
    }
    QUORATE_TRY(wait());
  }
  // First, because a push that is stuck holds a snapshot, for which the next step would wait much longer.
  QUORATE_TRY(EraseUnsettledCopies(*this, env_.files, end_repack_.get_token()));
  return stores_->store->EraseDeleted(kv::Family::kLog, wait);
}

}  // namespace quorate::cluster
