#include "cluster/housekeeping/housekeeping.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/catch_exceptions.h"
#include "env/wait.h"
#include "txn/blocking.h"

namespace quorate::cluster {
namespace {

using std::chrono::nanoseconds;
using std::chrono::seconds;

// While pushes arrive, only a store with very many packs is worth the work. A poll comes
// about every five seconds, and the next one must find the following two times passed.
constexpr nanoseconds kQuiesced = std::chrono::milliseconds(4500);
constexpr nanoseconds kIdleFor = kQuiesced;  // The log or a reader may still need what waits.
constexpr nanoseconds kReviewEvery = seconds(30);
constexpr int kPauseShare = 4;              // Pause this many times as long as the job took.
constexpr std::chrono::hours kPauseMax(1);  // The job may have waited for a hung disk.
constexpr nanoseconds kRetryAfter = seconds(60);
constexpr int kRetryDoublings = 6;
constexpr int kErasureAttempts = 12;
constexpr std::chrono::hours kPrunePoll(1);
// A follower keeps its group awake for so long, in which a leader is elected and takes that over.
constexpr nanoseconds kAwakeForLeader = seconds(30);
// Further replicas may sleep although a job waits. The sweep opens them again.
constexpr std::size_t kAwakeForUpkeepMax = 64;
constexpr int kPollsMax = 100;  // Stores whose directory or history is read in one call.

objects::ReplacedPacks ReplacedPacksOf(Partition& partition) {
  return partition.has_objects() ? partition.objects().replaced_packs()
                                 : objects::ReplacedPacks::kNone;
}

}  // namespace

Housekeeping::Housekeeping(Deps deps)
    : deps_(std::move(deps)),
      runs_(deps_.env.metrics.GetCounter("quorate_upkeep_runs_total", "Completed repacks.", {})),
      failures_(
          deps_.env.metrics.GetCounter("quorate_upkeep_failures_total", "Failed repacks.", {})),
      strand_(deps_.env.storage.NewStrand()),
      new_forks_(deps_.env, deps_.catalog, [this](Partition& fork) { return Prune(fork); }) {
}

void Housekeeping::Poll(const std::vector<std::shared_ptr<Partition>>& open) {
  const nanoseconds now = deps_.env.clock.Monotonic();
  const bool running = running_;
  if (!running) {
    NoteOutcome(now);
  }
  ForgetClosed(open);
  new_forks_.Poll(open);
  const bool reconsiders = reconsiders_.exchange(false);
  nanoseconds longest_wait(0);
  int looks = 0;
  awake_ = 0;
  for (const std::shared_ptr<Partition>& partition : open) {
    Review(*partition, now, looks);
    Seen& seen = seen_[partition->id()];
    seen.done = seen.done && !reconsiders;
    longest_wait = std::max(longest_wait, now - seen.repack_due.value_or(now));
  }
  longest_repack_wait_ = longest_wait;
  if (!running) {
    Choose(open, now);
  }
}

void Housekeeping::Stop() {
  new_forks_.Stop();
  env::AwaitOn(*strand_, [] {});
}

void Housekeeping::NoteOutcome(nanoseconds now) {
  const std::optional<Outcome> outcome = std::exchange(outcome_, std::nullopt);
  const auto found = seen_.find(last_);
  if (!outcome || found == seen_.end()) {
    return;
  }
  Seen& seen = found->second;
  if (outcome->pruned) {
    seen.prune_due.reset();
    seen.prune_poll = now + kPrunePoll;
  }
  if (outcome->repacked) {
    seen.is_asked = seen.is_asked && outcome->was_thrifty;
    seen.repacks_left = outcome->erases ? std::max(0, seen.repacks_left - 1) : 0;
    seen.repack_due = outcome->erases ? seen.repack_due : std::nullopt;
  }
  if (outcome->failed) {
    seen.not_before = now + kRetryAfter * (1 << std::min(seen.failures++, kRetryDoublings));
  } else {
    seen.failures = 0;
    seen.not_before = outcome->idle ? now + kIdleFor : now;
  }
}

void Housekeeping::ForgetClosed(const std::vector<std::shared_ptr<Partition>>& open) {
  std::set<PartitionId> present;
  for (const std::shared_ptr<Partition>& partition : open) {
    present.insert(partition->id());
  }
  std::erase_if(seen_, [&present](const auto& item) { return !present.contains(item.first); });
}

// Notes what is due, and decides whether the replica may sleep.
void Housekeeping::Review(Partition& partition, nanoseconds now, int& looks) {
  Seen& seen = seen_[partition.id()];
  // Before the applied entry, so that `done` is void when a removal is seen.
  const Partition::UpkeepRequests requests = partition.upkeep_requests();
  if (const Lsn applied = partition.transactions().status().applied; seen.applied != applied) {
    seen.applied = applied;
    seen.since = now;
    seen.done = false;
  }
  if (requests.is_new || requests.drop > seen.drop) {
    seen.repacks_left = kErasureAttempts;
    seen.done = false;
  }
  seen.is_asked = seen.is_asked || requests.is_new;
  if (seen.review && now >= *seen.review) {
    seen.review.reset();
    seen.done = false;
  }
  // Repacks have failed on a full disk, which this erasure may free.
  if (requests.drop > seen.drop) {
    seen.failures = 0;
    seen.not_before = now;
  }
  seen.drop = requests.drop;
  // Another leader may prune meanwhile, so a replica that is due is looked at again.
  if (requests.is_new || ((seen.prune_due || now >= seen.prune_poll) && ++looks <= kPollsMax)) {
    seen.prune_poll = now + kPrunePoll;
    seen.prune_due =
        FindDue(partition).any() ? std::optional(seen.prune_due.value_or(now)) : std::nullopt;
  }
  const bool awaits_pruning = seen.prune_due && (partition.transactions().status().leading ||
                                                 now - *seen.prune_due < kAwakeForLeader);
  const bool has_failed = seen.failures > 0 && now < seen.not_before;
  // Their readers may outlast the replica, and the next opening would take them for needed ones.
  const bool has_replaced = ReplacedPacksOf(partition) != objects::ReplacedPacks::kNone;
  const bool stays_awake = (running_ && last_ == partition.id()) ||
                           new_forks_.HasJob(partition.id()) ||
                           (!has_failed && awake_ < kAwakeForUpkeepMax &&
                            (awaits_pruning || has_replaced || seen.repacks_left > 0));
  partition.AnswerUpkeepRequests(requests, stays_awake);
  awake_ += stays_awake ? 1 : 0;
}

PruneDue Housekeeping::FindDue(Partition& partition) const {
  const Result<txn::Snapshot> snapshot = partition.transactions().LocalSnapshot();
  const Result<PruneDue> due =
      snapshot ? FindPruneDue(*snapshot, deps_.grace, deps_.running_time, deps_.env.wall)
               : snapshot.error();
  return due ? *due : PruneDue();
}

void Housekeeping::Choose(std::vector<std::shared_ptr<Partition>> open, nanoseconds now) {
  // Begins after the one that had the last job, so that each gets its turn.
  std::ranges::sort(open, {}, [this](const std::shared_ptr<Partition>& partition) {
    return std::pair(partition->id() <= last_, partition->id());
  });
  if (now < pause_until_) {
    return;
  }
  int looks = 0;
  for (const std::shared_ptr<Partition>& partition : open) {
    Seen& seen = seen_[partition->id()];
    if (now < seen.not_before || new_forks_.HasJob(partition->id())) {
      continue;
    }
    const bool prunes = MayPrune(*partition, seen);
    if (prunes || ReplacedPacksOf(*partition) == objects::ReplacedPacks::kUnused ||
        (!seen.done && !KeepsPacksForRelatives(*partition) && ++looks <= kPollsMax &&
         IsRepackDue(*partition, seen, now))) {
      Start(partition, prunes);
      return;
    }
  }
}

bool Housekeeping::MayPrune(Partition& partition, const Seen& seen) const {
  return partition.has_objects() && partition.transactions().status().leading && seen.prune_due;
}

// The packs of a new copy have no second names yet. A relative could not link what a repack makes of them.
bool Housekeeping::KeepsPacksForRelatives(Partition& partition) const {
  return deps_.expects_relatives(partition.id()) && partition.has_objects() &&
         !partition.objects().has_dropped();
}

// A run that leaves removed objects in shared packs is recorded as tried, and the sweep then returns only after days.
bool Housekeeping::MayBeThrifty(Partition& partition, const Seen& seen) {
  return !seen.is_asked && !(partition.has_objects() && partition.objects().has_dropped());
}

bool Housekeeping::IsRepackDue(Partition& partition, Seen& seen, nanoseconds now) {
  const bool quiesced = now - seen.since >= kQuiesced;
  const Result<objects::RepackNeed> need = CatchExceptions([&] { return partition.NeedsRepack(); });
  if (!need) {
    deps_.env.logger.Warn("packs not joined", {{"partition", partition.id().value},
                                               {"reason", need.error().ToString()}});
    seen.not_before = now + kRetryAfter;
    seen.repacks_left = 0;
    return false;
  }
  const bool may_wait = *need == objects::RepackNeed::kLater && MayBeThrifty(partition, seen);
  if (*need == objects::RepackNeed::kNone || may_wait) {
    seen.is_asked = false;
    seen.review = may_wait ? std::optional(now + kReviewEvery) : std::nullopt;
    NoteShortage(partition.id(), std::nullopt);
    seen.done = quiesced;  // What is in memory may still become a pack.
    seen.repacks_left = 0;
    seen.repack_due.reset();
    return false;
  }
  const bool due = *need == objects::RepackNeed::kSoon || quiesced || seen.repacks_left > 0;
  if (due && !seen.repack_due) {
    seen.repack_due = now;
  }
  return due;
}

void Housekeeping::Start(std::shared_ptr<Partition> partition, bool prunes) {
  running_ = true;
  last_ = partition->id();
  outcome_ = Outcome{.was_thrifty = MayBeThrifty(*partition, seen_[last_])};
  strand_->Post([this, partition = std::move(partition), prunes]() mutable {
    const nanoseconds begun = deps_.env.clock.Monotonic();
    if (prunes) {
      const Status pruned = Prune(*partition);
      outcome_->pruned = pruned.has_value();
      outcome_->failed = !pruned && pruned.error().code() != Code::kNotLeader;
    }
    Repack(*partition);
    const nanoseconds ended = deps_.env.clock.Monotonic();
    pause_until_ = ended + std::min<nanoseconds>(kPauseShare * (ended - begun), kPauseMax);
    partition.reset();
    running_ = false;
  });
}

// A new fork loses the objects of its origin although no pruning is due.
Status Housekeeping::TryPrune(Partition& partition) const {
  txn::TransactionManager& transactions = partition.transactions();
  const PruneDue due = FindDue(partition);
  // A full disk may refuse the stamp, and needs the pruning all the more.
  Status stamped = due.needs_stamp ? StampChanges(transactions, deps_.running_time) : Ok();
  if (!due.late && !partition.objects().has_inherited_objects()) {
    return stamped;
  }
  // The record is made first, so it claims no more than the pruning does.
  const PruneRecord::Run run =
      QUORATE_TRY(PlanPruning(QUORATE_TRY(txn::AwaitSnapshot(transactions)), deps_.grace,
                              deps_.running_time, deps_.env.wall));
  // The archiver may not have looked at a repository that has just been opened.
  if (due.late && deps_.archive.ArchivedUpTo(partition.id()) == Lsn{}) {
    static_cast<void>(deps_.archive.CatchUp(deps_.catalog.FindName(partition.id()).value_or("")));
  }
  const PruneReport report =
      QUORATE_TRY(partition.PruneObjects({.grace = deps_.grace,
                                          .archived = deps_.archive.ArchivedUpTo(partition.id()),
                                          .last_old = run.done}));
  if (due.late && !report.waits_for_archive) {
    QUORATE_TRY(RecordPruning(transactions, deps_.running_time, run));
  }
  return stamped;
}

// The bytes go with the next repack, on every node.
Status Housekeeping::Prune(Partition& partition) const {
  Status pruned = CatchExceptions([&] { return TryPrune(partition); });
  if (!pruned && pruned.error().code() != Code::kNotLeader) {
    deps_.env.logger.Warn("objects not removed", {{"partition", partition.id().value},
                                                  {"reason", pruned.error().ToString()}});
  }
  return pruned;
}

void Housekeeping::Repack(Partition& partition) {
  const Result<objects::RepackReport> report = CatchExceptions(
      [&] { return partition.RepackObjects({.is_thrifty = outcome_->was_thrifty}); });
  const bool lacks_room = !report && report.error().code() == Code::kResourceExhausted &&
                          partition.objects().has_dropped();
  NoteShortage(partition.id(), lacks_room ? std::optional(report.error().message()) : std::nullopt);
  if (!report) {
    if (report.error().code() != Code::kCancelled && report.error().code() != Code::kUnavailable) {
      failures_.Add();
      outcome_->failed = true;
      deps_.env.logger.Warn("packs not joined", {{"partition", partition.id().value},
                                                 {"reason", report.error().ToString()}});
    }
    return;
  }
  const bool has_dropped = partition.objects().has_dropped();
  outcome_->repacked = true;
  outcome_->idle = report->packs_repacked + report->loose_packed == 0;
  if (has_dropped) {
    const Result<objects::RepackNeed> need =
        CatchExceptions([&] { return partition.NeedsRepack(); });
    outcome_->erases = !need || *need == objects::RepackNeed::kSoon;
  }
  if (!outcome_->erases && !outcome_->was_thrifty && (outcome_->idle || has_dropped)) {
    partition.RecordRepackTried();
  }
  if (!outcome_->idle) {
    runs_.Add();
    deps_.env.logger.Info("packs joined", {{"partition", partition.id().value},
                                           {"packs", report->packs_repacked},
                                           {"objects", report->objects}});
  }
}

void Housekeeping::NoteShortage(PartitionId partition, std::optional<std::string> reason) {
  const MutexLock lock(mutex_);
  if (reason) {
    shortages_.insert_or_assign(partition, *std::move(reason));
  } else {
    shortages_.erase(partition);
  }
}

std::map<PartitionId, std::string> Housekeeping::ListShortages() const {
  const MutexLock lock(mutex_);
  return shortages_;
}

}  // namespace quorate::cluster
