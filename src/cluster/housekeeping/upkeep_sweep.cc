#include "cluster/housekeeping/upkeep_sweep.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "cluster/common/overdue_jobs.h"
#include "cluster/repositories/open_now.h"
#include "consensus/conf_state.h"

namespace quorate::cluster {
namespace {

using std::chrono::microseconds;

constexpr std::chrono::hours kSweepEvery(1);
constexpr std::size_t kReviewedAtOnce = 200;
constexpr std::size_t kOpenedForUpkeepMax = 8;

}  // namespace

void UpkeepSweep::Continue() {
  if (deps_.env.clock.Monotonic() >= next_round_) {
    Search();
  }
  OpenSome();
  ReportOverdue(deps_.env.metrics, "prune", FindLongestWait(&Overdue::prune));
  ReportOverdue(deps_.env.metrics, "repack",
                std::max<std::chrono::nanoseconds>(FindLongestWait(&Overdue::repack),
                                                   deps_.housekeeping.longest_repack_wait()));
}

void UpkeepSweep::Search() {
  const auto next = deps_.catalog.ListAfter(after_, kReviewedAtOnce);
  for (const auto& [name, record] : next) {
    after_ = name;
    overdue_.erase(record.partition);
    Review(record.partition);
  }
  if (next.size() < kReviewedAtOnce) {
    after_.clear();
    next_round_ = deps_.env.clock.Monotonic() + kSweepEvery;
    std::erase_if(overdue_, [this](const auto& one) { return !deps_.catalog.Find(one.first); });
  }
}

void UpkeepSweep::OpenSome() {
  std::erase_if(waiting_, [this](PartitionId id) {
    const std::shared_ptr<Partition> partition = deps_.registry.Find(id);
    return partition == nullptr || !partition->awaits_upkeep();
  });
  std::vector<std::pair<microseconds, PartitionId>> order;
  for (const auto& [id, overdue] : overdue_) {
    if (overdue.prune && !overdue.prune_tried) {
      order.emplace_back(*overdue.prune, id);
    } else if (overdue.repack && !overdue.repack_tried) {
      order.emplace_back(*overdue.repack, id);
    }
  }
  std::ranges::sort(order);
  order.resize(std::min(order.size(), kReviewedAtOnce));
  for (const auto& [due, id] : order) {
    if (waiting_.size() >= kOpenedForUpkeepMax) {
      return;
    }
    Review(id);  // Another node may have been faster.
    const auto found = overdue_.find(id);
    if (found == overdue_.end()) {
      continue;
    }
    found->second.prune_tried = true;
    found->second.repack_tried = true;
    // While this thread holds the repository, it cannot fall asleep.
    const Result<std::shared_ptr<Repository>> held = internal::OpenNow(deps_.repositories, id);
    if (const std::shared_ptr<Partition> partition = held ? deps_.registry.Find(id) : nullptr) {
      partition->RequestUpkeep();
      waiting_.insert(id);
    }
  }
}

// The job may have run since its replica was reviewed.
microseconds UpkeepSweep::FindLongestWait(DueTime Overdue::*job) {
  std::vector<std::pair<microseconds, PartitionId>> order;
  for (const auto& [id, overdue] : overdue_) {
    if (const DueTime& due = overdue.*job) {
      order.emplace_back(*due, id);
    }
  }
  std::ranges::sort(order);
  std::size_t reviews = 0;
  for (const auto& [due, id] : order) {
    if (++reviews <= kReviewedAtOnce) {
      Review(id);
    }
    if (const auto found = overdue_.find(id); found != overdue_.end()) {
      if (const DueTime& still = found->second.*job) {
        return deps_.env.wall.Now() - *still;
      }
    }
  }
  return microseconds(0);
}

// A replica that cannot be read is left to scrubbing, which reports it.
void UpkeepSweep::Review(PartitionId partition) {
  const Result<Overdue> found = FindOverdue(partition);
  if (!found || (!found->prune && !found->repack)) {
    overdue_.erase(partition);
    return;
  }
  Overdue& known = overdue_[partition];
  known.prune = found->prune;
  known.repack = found->repack;
}

Result<UpkeepSweep::Overdue> UpkeepSweep::FindOverdue(PartitionId partition) const {
  const std::optional<CatalogRecord> record = deps_.catalog.Find(partition);
  if (!record || record->state != CatalogRecord::State::kReady) {
    return Overdue();
  }
  const StorageId storage_id = deps_.records.StoredAs(partition);
  const log::Member stored = QUORATE_TRY(deps_.stores.logs->FindMember(storage_id));
  const auto conf = QUORATE_TRY(consensus::ConfState::Decode(stored.conf_state));
  const txn::Snapshot snapshot = QUORATE_TRY(txn::Snapshot::Take(storage_id, *deps_.stores.store));
  const microseconds now = deps_.env.wall.Now();
  const auto if_passed = [now](DueTime due) { return due && *due <= now ? due : DueTime(); };
  Overdue overdue;
  if (conf.IsVoter(stored.identity.replica)) {
    const PruneDue due = QUORATE_TRY(
        FindPruneDue(snapshot, deps_.options.prune_grace, deps_.running_time, deps_.env.wall));
    overdue.prune = due.any() ? DueTime(now - due.late.value_or(microseconds(0))) : DueTime();
  }
  // Unreadable packs must not hide that the pruning is overdue.
  if (const Result<DueTime> due =
          FindRepackDue(snapshot, deps_.env.files, deps_.data.partition(storage_id),
                        deps_.options.objects, now)) {
    overdue.repack = if_passed(*due);
  }
  // An open replica knows better.
  const std::shared_ptr<Partition> open = overdue.repack ? deps_.registry.Find(partition) : nullptr;
  if (open != nullptr) {
    const Result<objects::RepackNeed> need = open->NeedsRepack();
    overdue.repack = need && *need == objects::RepackNeed::kNone ? DueTime() : overdue.repack;
  }
  return overdue;
}

}  // namespace quorate::cluster
