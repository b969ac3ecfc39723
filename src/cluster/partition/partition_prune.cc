// How objects are removed that nobody needs: the leader finds them, and an entry of the log removes them on every
// replica.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <limits>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/planted.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/partition/held_objects.h"
#include "cluster/partition/lfs_prune.h"
#include "cluster/partition/partition.h"
#include "git/held_refs.h"
#include "objects/lfs_store.h"
#include "txn/blocking.h"
#include "txn/consumer.h"

namespace quorate::cluster {
namespace {

constexpr int kAttempts = 5;                  // To find objects that no push wants meanwhile.
constexpr int kCommits = 1000;                // To find a moment without a push.
constexpr std::size_t kNamesMax = 100 << 20;  // Of one entry.
// While leadership is handed over, commits are refused. That ends within an election timeout.
constexpr int kHandOverPauses = 30;
constexpr std::chrono::milliseconds kHandOverPause(100);

struct Tips {
  std::vector<git::ObjectId> references;  // What references and HEAD point at.
  // What they pointed at lately: a clone may be reading it, and somebody may want it back.
  std::vector<git::ObjectId> recent;
  bool for_archive = false;  // Some of those are older, and stay until they are archived.
};

// `since` is a time. The latest one stands for a purge, which spares no held object.
Result<Tips> FindTips(const txn::Snapshot& snapshot, std::int64_t since, Lsn archived) {
  const bool purges = since == std::numeric_limits<std::int64_t>::max();
  bool for_archive = false;
  std::set<git::ObjectId> references;
  std::set<git::ObjectId> recent;
  const auto add = [](const std::optional<txn::RefValue>& value, std::set<git::ObjectId>& to) {
    if (value && value->symref.empty()) {
      to.insert(value->id);
    }
  };
  const auto info = QUORATE_TRY(snapshot.FindRepository(kFirstRepository));
  add(info ? std::optional(info->head) : std::nullopt, references);
  QUORATE_TRY(snapshot.ForEachRef(kFirstRepository, "", [&](const txn::Ref& ref) {
    add(purges && git::IsHeldRef(ref.name) ? std::nullopt : std::optional(ref.value), references);
    return true;
  }));
  if (!purges) {
    // Consumers read older changes, too.
    Lsn unread = snapshot.lsn();
    for (const txn::Consumer& consumer :
         QUORATE_TRY(txn::ListConsumers(snapshot, kFirstRepository))) {
      unread = consumer.cut_off() ? unread : std::min(unread, consumer.acknowledged);
    }
    QUORATE_TRY(snapshot.ForEachEvent(kFirstRepository, [&](const txn::RefEvent& event) {
      const bool needed = event.time_unix_micros >= since || event.lsn > unread;
      const bool counts = needed || event.lsn > archived;
      if (counts && (event.after || !git::IsHeldRef(event.name))) {  // The end of a hold is no use.
        for_archive = for_archive || !needed;
        add(event.before, recent);
        add(event.after, recent);
      }
      return counts;
    }));
  }
  return Tips{.references = {references.begin(), references.end()},
              .recent = {recent.begin(), recent.end()},
              .for_archive = for_archive};
}

// Whether a reference was moved after an entry to an object of the plan.
Result<bool> IsWanted(const txn::Snapshot& snapshot, Lsn after, const git::DropPlan& plan) {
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

Error BeingRestored() {
  return Error(Code::kUnavailable, "the repository is being restored");
}

// Returns the current state, without the holds that began before `since`.
Result<txn::Snapshot> BeginPrune(txn::TransactionManager& transactions, const PruneOptions& options,
                                 std::int64_t since) {
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(transactions));
  if (!transactions.status().leading) {
    return Error(Code::kNotLeader, "another node leads the repository");
  }
  if (QUORATE_TRY(snapshot.FindKey(kRestoreKey))) {
    return BeingRestored();
  }
  QUORATE_TRY(options.named.empty() ? ReleaseHeldBefore(transactions, since) : Ok());
  return transactions.LocalSnapshot();
}

// A file that no replica has intact serves no reference, and its record stops the archive and forks. So
// its pointers do not keep it from a purge.
Status OverlookLostLfsFiles(Partition& partition, const std::stop_token& cancelled,
                            PruneReport& report) {
  for (const auto& [blob, file] : report.reached_pointers) {
    const Status intact = partition.EnsureLfsFile(file, cancelled);
    if (cancelled.stop_requested()) {
      return Error(Code::kCancelled, "the purge was stopped");
    }
    if (!intact && intact.error().code() == Code::kCorruption) {
      std::erase(report.still_reached, blob);
    }
  }
  return Ok();
}

}  // namespace

Result<PruneReport> Partition::PruneObjects(const PruneOptions& options) {
  if (objects_ != nullptr && QUORATE_TRY(objects_->HasLooseObjects())) {
    QUORATE_TRY(KeepUpObjects({.cancelled = options.cancelled}));
  }
  const MutexLock lock(upkeep_mutex_);  // Packs must stay as they are.
  if (objects_ == nullptr || end_upkeep_.stop_requested()) {
    return Error(Code::kUnavailable, "the repository is being closed");
  }
  std::stop_source cancelled;
  const auto cancel = [&cancelled] { cancelled.request_stop(); };
  const std::stop_callback by_caller(options.cancelled, cancel);
  const std::stop_callback by_stop(end_upkeep_.get_token(), cancel);
  const std::int64_t since = (env_.clock.WallUnix() - options.grace).count();
  const bool purges = !options.named.empty() || !options.named_lfs_files.empty();
  PruneReport report;
  if (!options.named_lfs_files.empty()) {
    QUORATE_TRY(FindReachedLfsFiles(*transactions_, *objects_, options.named_lfs_files,
                                    cancelled.get_token(), report));
    QUORATE_TRY(OverlookLostLfsFiles(*this, cancelled.get_token(), report));
  }
  if (report.still_reached.empty() && (!purges || !options.named.empty())) {
    report = QUORATE_TRY(DropObjects(options, cancelled.get_token()));
  }
  if (!purges) {
    QUORATE_TRY(PruneLfsFiles(*transactions_, *objects_, since, options.archived,
                              cancelled.get_token(), report));
  } else if (report.still_reached.empty()) {
    QUORATE_TRY(PurgeLfsFiles(*transactions_, options.named_lfs_files, report));
  }
  if (report.lfs_files > 0) {
    env_.logger.Info(
        "LFS files removed",
        {{"partition", id().value}, {"files", report.lfs_files}, {"entry", report.entry.value}});
  }
  return report;
}

Result<PruneReport> Partition::DropObjects(const PruneOptions& options,
                                           const std::stop_token& cancelled) {
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    // Named ones go at once, even if a reference pointed at them a moment ago.
    const std::int64_t since = options.named.empty()
                                   ? (env_.clock.WallUnix() - options.grace).count()
                                   : std::numeric_limits<std::int64_t>::max();
    const txn::Snapshot snapshot = QUORATE_TRY(BeginPrune(*transactions_, options, since));
    Tips tips = QUORATE_TRY(FindTips(snapshot, since, options.archived));
    // A fork gets its objects before its references, which may need all of them.
    if (objects_->has_strangers() && options.named.empty() && tips.references.empty() &&
        tips.recent.empty() && !options.fork_is_complete) {
      return PruneReport{};
    }
    const std::unique_ptr<git::DropPlan> plan =
        QUORATE_TRY(objects_->PlanDrop({.references = std::move(tips.references),
                                        .tips = std::move(tips.recent),
                                        .named = options.named,
                                        .cancelled = cancelled,
                                        .on_step = options.on_step}));
    PruneReport report{.objects = plan->names().size() / git::RawSize(format()),
                       .entry = {},
                       .still_reached = plan->still_reached(),
                       .waits_for_archive = tips.for_archive};
    const bool strangers = objects_->has_strangers() && options.named.empty();
    if ((report.objects == 0 && !strangers) || !report.still_reached.empty()) {
      return report;
    }
    if (plan->names().size() > kNamesMax) {
      return Error(Code::kResourceExhausted, "more objects than fit into one entry of the log");
    }
    if (const std::optional<Lsn> entry = QUORATE_TRY(CommitDrop(*plan, snapshot.lsn()))) {
      report.entry = *entry;
      env_.logger.Info(
          "objects removed",
          {{"partition", id().value}, {"objects", report.objects}, {"entry", entry->value}});
      return report;
    }
  }
  return Error(Code::kUnavailable, "prune aborted: concurrent pushes use the objects; try again");
}

// Nothing: a push needs an object of the plan.
Result<std::optional<Lsn>> Partition::CommitDrop(git::DropPlan& plan, Lsn planned_at) {
  int pauses = 0;
  for (int attempt = 0; attempt < kCommits; ++attempt) {
    txn::TransactionOptions options;
    options.actor = "quorate";
    options.isolation = txn::Isolation::kSerializable;
    txn::Transaction transaction = QUORATE_TRY(transactions_->Begin(std::move(options)));
    const bool holds = QUORATE_TRY(plan.StillHolds());
    const bool wanted = QUORATE_TRY(IsWanted(transaction.snapshot(), planned_at, plan));
    if ((!holds || wanted) && !QUORATE_PLANTED(mistakes, drop_wanted_objects)) {
      return std::optional<Lsn>();
    }
    // Every push moves a reference, so one that comes in between is a conflict.
    QUORATE_TRY(transaction.DeclareRefPrefixRead(kFirstRepository, ""));
    QUORATE_TRY(transaction.FindHead(kFirstRepository));
    if (QUORATE_TRY(transaction.FindKey(kRestoreKey))) {
      return BeingRestored();
    }
    QUORATE_TRY(StageReleaseOf(plan, transaction));
    QUORATE_TRY(transaction.StageObjectDrop(kFirstRepository, plan.names()));
    const Result<txn::CommitOutcome> outcome =
        txn::AwaitCommit(*transactions_, std::move(transaction));
    if (outcome) {
      return std::optional(outcome->lsn);
    }
    if (outcome.error().code() == Code::kUnavailable && ++pauses <= kHandOverPauses &&
        !end_upkeep_.stop_requested()) {
      // If another node leads afterwards, the next attempt fails with kNotLeader.
      std::this_thread::sleep_for(kHandOverPause);
    } else if (outcome.error().code() != Code::kConflict) {
      return outcome.error();
    }
  }
  return std::optional<Lsn>();
}

Status Partition::EraseRemoved(Lsn entry) {
  constexpr std::chrono::minutes kTimeout(20);  // For clones that read the old packs.
  constexpr std::chrono::milliseconds kPause(100);
  const std::chrono::nanoseconds begun = env_.clock.Monotonic();
  const auto wait = [&]() -> Status {
    if (end_upkeep_.stop_requested()) {
      return Error(Code::kUnavailable, "the repository is being closed");
    }
    if (env_.clock.Monotonic() - begun > kTimeout) {
      return Error(
          Code::kDeadlineExceeded,
          "a clone, a check or a backup still reads an older state, or a node lacks the entry");
    }
    std::this_thread::sleep_for(kPause);
    return Ok();
  };
  for (;;) {
    QUORATE_TRY(transactions_->SyncObjects());
    transactions_->ForgetLog();
    const Result<git::UpkeepReport> swept = KeepUpObjects({.unshares = true});
    QUORATE_TRY(SweepLfsFiles());
    const Lsn truncated = QUORATE_TRY(stores_->logs->FindTruncated(stored_as())).lsn;
    // LFS files go without a repack, so a full disk does not keep them.
    const bool packs_are_clean =
        !objects_->has_dropped() && (swept || swept.error().code() == Code::kResourceExhausted);
    if (packs_are_clean && truncated >= entry && !objects_->lfs().has_dropped()) {
      break;
    }
    if (!packs_are_clean && !swept && swept.error().code() != Code::kUnavailable) {
      return swept.error();
    }
    QUORATE_TRY(wait());
  }
  QUORATE_TRY(objects_->DropRefusedPacks());
  objects_->lfs().DiscardUnfinished();
  return stores_->store->EraseDeleted(kv::Family::kLog, wait);
}

}  // namespace quorate::cluster
