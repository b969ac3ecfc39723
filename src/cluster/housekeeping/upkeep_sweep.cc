#include "cluster/housekeeping/upkeep_sweep.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "cluster/common/overdue_jobs.h"
#include "cluster/housekeeping/upkeep_due.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::hours kSweepEvery(1);
constexpr std::size_t kReviewedAtOnce = 200;
constexpr int kOpenedForUpkeepMax = 8;  // By each queue.

}  // namespace

void UpkeepSweep::Continue() {
  prunes_.RepeatPass(kSweepEvery);
  repacks_.RepeatPass(kSweepEvery);
  // A replica that cannot be opened reports that itself.
  static_cast<void>(prunes_.Run());
  static_cast<void>(repacks_.Run());
  ReportOverdue(deps_.env.metrics, "prune", prunes_.FindLongestDelay());
  ReportOverdue(deps_.env.metrics, "repack",
                std::max<std::chrono::nanoseconds>(repacks_.FindLongestDelay(),
                                                   deps_.housekeeping.longest_repack_wait()));
}

ReplicaJob UpkeepSweep::MakeJob(std::string name, FindDelay find_delay, ReplicaQueue& queue) const {
  // A replica that cannot be read is left to scrubbing, which reports it.
  const auto find_due = [this, find_delay](const ScannedReplica& replica) {
    return replica.is_ready() && replica.members && replica.snapshot ? (this->*find_delay)(replica)
                                                                     : Delay();
  };
  const auto request_upkeep = [this, &queue](PartitionId id, const env::Cancelled&) -> Status {
    // While this thread holds the repository, it cannot fall asleep.
    const std::shared_ptr<Repository> held = QUORATE_TRY(queue.Open(id));
    if (const std::shared_ptr<Partition> partition = deps_.registry.Find(id)) {
      partition->RequestUpkeep();
    }
    return Ok();
  };
  const auto awaits_upkeep = [this](PartitionId id, std::chrono::nanoseconds) {
    const std::shared_ptr<Partition> partition = deps_.registry.Find(id);
    return partition != nullptr && partition->awaits_upkeep();
  };
  return {.name = std::move(name),
          .feed = ReplicaScanner::Feed::kSlowPasses,
          .find_due = find_due,
          .process = request_upkeep,
          .per_run = kReviewedAtOnce,
          .retry_after = kSweepEvery,
          .stays_queued = true,
          .is_busy = awaits_upkeep,
          .count_slots = [] { return kOpenedForUpkeepMax; }};
}

Delay UpkeepSweep::FindPruneDelay(const ScannedReplica& replica) const {
  const Result<PruneDue> due = replica.members->IsVoter(replica.member->identity.replica)
                                   ? FindPruneDue(*replica.snapshot, deps_.options.prune_grace,
                                                  deps_.running_time, deps_.env.wall)
                                   : PruneDue();
  return due && due->late ? due->late : DueIf(due && due->needs_stamp);
}

Delay UpkeepSweep::FindRepackDelay(const ScannedReplica& replica) const {
  const std::chrono::microseconds now = deps_.env.wall.Now();
  const Result<DueTime> due =
      FindRepackDue(*replica.snapshot, deps_.env.files, deps_.data.partition(replica.storage_id),
                    deps_.options.objects, now);
  if (!due || !*due || **due > now) {
    return std::nullopt;
  }
  // An open replica knows better.
  if (const std::shared_ptr<Partition> open = deps_.registry.Find(replica.partition)) {
    if (const auto need = open->NeedsRepack(); need && *need == objects::RepackNeed::kNone) {
      return std::nullopt;
    }
  }
  return now - **due;
}

}  // namespace quorate::cluster
