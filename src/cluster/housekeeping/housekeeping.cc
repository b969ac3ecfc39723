#include "cluster/housekeeping/housekeeping.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/catch_exceptions.h"
#include "cluster/housekeeping/prune_due.h"
#include "env/wait.h"

namespace quorate::cluster {
namespace {

using std::chrono::nanoseconds;
using std::chrono::seconds;

// While pushes arrive, only a store with very many packs is worth the work.
constexpr nanoseconds kQuiesced = seconds(5);
constexpr int kPauseShare = 4;  // Pause this many times as long as the job took.
constexpr nanoseconds kRetryAfter = seconds(60);
constexpr int kRetryDoublings = 6;
constexpr nanoseconds kIdleFor = seconds(5);  // The log or a reader may still need what waits.
constexpr std::chrono::hours kPrunePoll(1);
constexpr int kPollsMax = 100;  // Stores whose directory is read in one call.

}  // namespace

Housekeeping::Housekeeping(const NodeEnv& env, const ArchiveLink& archive,
                           std::chrono::microseconds grace, std::function<bool()> prunes,
                           std::function<Status()> may_prune)
    : env_(env),
      archive_(archive),
      grace_(grace),
      prunes_(std::move(prunes)),
      may_prune_(std::move(may_prune)),
      runs_(env_.metrics.GetCounter("quorate_upkeep_runs_total", "Completed repacks.", {})),
      failures_(env_.metrics.GetCounter("quorate_upkeep_failures_total", "Failed repacks.", {})),
      strand_(env_.storage.NewStrand()) {
}

void Housekeeping::Poll(const std::vector<std::shared_ptr<Partition>>& open) {
  const nanoseconds now = env_.clock.Monotonic();
  if (running_) {
    return;
  }
  if (failed_.exchange(false)) {
    Seen& seen = seen_[last_];
    seen.not_before = now + kRetryAfter * (1 << std::min(seen.failures++, kRetryDoublings));
  }
  if (idle_.exchange(false)) {
    seen_[last_].not_before = now + kIdleFor;
  }
  ForgetClosed(open);
  if (reconsiders_.exchange(false)) {
    for (auto& [partition, seen] : seen_) {
      seen.done = false;
    }
  }
  // Begins after the one that had the last job, so that each gets its turn.
  std::vector<std::shared_ptr<Partition>> order = open;
  std::ranges::sort(order, {}, [this](const std::shared_ptr<Partition>& partition) {
    return std::pair(partition->id() <= last_, partition->id());
  });
  for (const std::shared_ptr<Partition>& partition : order) {
    if (GoesFirst(*partition)) {
      Start(partition, /*prunes=*/true);
      return;
    }
  }
  int looks = 0;
  std::shared_ptr<Partition> due;
  bool prunes = false;
  for (const std::shared_ptr<Partition>& partition : order) {
    const Lsn applied = partition->transactions().status().applied;
    Seen& seen = seen_[partition->id()];
    if (seen.applied != applied) {
      seen.applied = applied;
      seen.since = now;
      seen.done = false;
    }
    if (due == nullptr && now >= seen.not_before && now.count() >= pause_until_ &&
        IsPruneDue(*partition, seen, now)) {
      due = partition;
      prunes = true;
    }
    if (due == nullptr && !seen.done && now >= seen.not_before && looks < kPollsMax &&
        now.count() >= pause_until_) {
      ++looks;
      due = IsDue(*partition, seen, now) ? partition : nullptr;
    }
  }
  if (due != nullptr) {
    Start(std::move(due), prunes);
  }
}

void Housekeeping::Stop() {
  env::AwaitOn(*strand_, [] {});
}

void Housekeeping::ForgetClosed(const std::vector<std::shared_ptr<Partition>>& open) {
  std::set<PartitionId> present;
  for (const std::shared_ptr<Partition>& partition : open) {
    present.insert(partition->id());
  }
  std::erase_if(seen_, [&present](const auto& item) { return !present.contains(item.first); });
}

// Once for each entry: a fork without references keeps its inherited objects, and must not take every turn.
bool Housekeeping::GoesFirst(Partition& partition) {
  if (!partition.has_objects() || !partition.objects().has_inherited_objects() || !prunes_()) {
    return false;
  }
  const auto status = partition.transactions().status();
  Seen& seen = seen_[partition.id()];
  return status.leading && seen.failures == 0 &&
         std::exchange(seen.hurried, status.applied) != status.applied;
}

bool Housekeeping::IsDue(Partition& partition, Seen& seen, nanoseconds now) {
  const bool quiesced = now - seen.since >= kQuiesced;
  const Result<objects::RepackNeed> need = CatchExceptions([&] { return partition.NeedsRepack(); });
  if (!need) {
    env_.logger.Warn("packs not joined",
                     {{"partition", partition.id().value}, {"reason", need.error().ToString()}});
    seen.not_before = now + kRetryAfter;
    return false;
  }
  if (*need == objects::RepackNeed::kNone) {
    seen.done = quiesced;  // What is in memory may still become a pack.
    return false;
  }
  return *need == objects::RepackNeed::kSoon || quiesced;
}

bool Housekeeping::IsPruneDue(Partition& partition, Seen& seen, nanoseconds now) const {
  if (!prunes_() || !partition.has_objects() || !partition.transactions().status().leading) {
    return false;
  }
  if (partition.objects().has_inherited_objects()) {
    return true;
  }
  if (now < seen.prune_poll) {
    return false;
  }
  seen.prune_poll = now + kPrunePoll;
  const Result<txn::Snapshot> snapshot = partition.transactions().LocalSnapshot();
  return snapshot &&
         cluster::IsPruneDue(*snapshot, partition.LastPruned(), grace_, env_.clock.WallUnix());
}

// The bytes go with the next run, on every node.
void Housekeeping::Prune(Partition& partition) {
  const Result<PruneReport> report = CatchExceptions([&]() -> Result<PruneReport> {
    QUORATE_TRY(may_prune_());
    return partition.PruneObjects(
        {.grace = grace_, .archived = archive_.ArchivedUpTo(partition.id())});
  });
  if (report && !report->waits_for_archive) {
    partition.RecordPruned();
  } else if (!report && report.error().code() != Code::kNotLeader) {
    failed_ = true;
    env_.logger.Warn("objects not removed",
                     {{"partition", partition.id().value}, {"reason", report.error().ToString()}});
  }
}

void Housekeeping::Start(std::shared_ptr<Partition> partition, bool prunes) {
  running_ = true;
  last_ = partition->id();
  strand_->Post([this, partition = std::move(partition), prunes]() mutable {
    if (prunes) {
      Prune(*partition);
    }
    if (env_.clock.Monotonic().count() >= pause_until_) {
      Run(*partition);
    }
    partition.reset();
    running_ = false;
  });
}

void Housekeeping::Run(Partition& partition) {
  const nanoseconds begun = env_.clock.Monotonic();
  const Result<objects::RepackReport> report =
      CatchExceptions([&] { return partition.RepackObjects({}); });
  const nanoseconds ended = env_.clock.Monotonic();
  pause_until_ = (ended + kPauseShare * (ended - begun)).count();
  if (report && report->packs_joined + report->loose_packed == 0) {
    idle_ = true;
  } else if (report) {
    runs_.Add();
    env_.logger.Info("packs joined", {{"partition", partition.id().value},
                                      {"packs", report->packs_joined},
                                      {"objects", report->objects}});
  } else if (report.error().code() != Code::kCancelled &&
             report.error().code() != Code::kUnavailable) {
    failures_.Add();
    failed_ = true;
    env_.logger.Warn("packs not joined",
                     {{"partition", partition.id().value}, {"reason", report.error().ToString()}});
  }
}

}  // namespace quorate::cluster
