#include "cluster/sleep/group_waker.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "cluster/common/unsafe_options.h"
#include "cluster/partition/partition.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t kSeenAtOnce = 5000;
// A group without a majority never gets a leader, and must not keep the others waiting.
constexpr int kStartingPollsMax = 10;

}  // namespace

int CountUnfinishedMax(std::size_t open_max) {
  return static_cast<int>(std::clamp<std::size_t>(open_max / 8, 4, 150));
}

void GroupWaker::Poll() {
  // A node that is away for a moment wakes nothing.
  if (const NodesForReplicas nodes = deps_.roles.Sort(NodeRoles::Silent::kUsable);
      nodes != nodes_) {
    nodes_ = nodes;
    seen_up_to_.clear();
    seen_all_ = false;
  }
  const std::size_t running =
      QUORATE_INJECTED(injected_bugs, wake_only_among_usable)
          ? nodes_.usable.size()
          : nodes_.usable.size() + nodes_.leaving.size() + nodes_.drained.size();
  ForgetStarted();
  FollowRenames();
  WakeUnfed();
  if (running + nodes_.read_replicas.size() < 2) {
    return;
  }
  for (const PartitionId partition :
       deps_.repositories.ClosedSince(closings_, Closings::kLedHere)) {
    closed_.insert(partition);
  }
  if (seen_all_ && closed_.empty()) {
    return;
  }
  int space = CountUnfinishedMax(deps_.open_max) - static_cast<int>(starting_.size());
  for (const std::shared_ptr<Partition>& partition : deps_.registry.List()) {
    space -=
        partition->transactions().status().leading && !deps_.placement.IsComplete(partition->id())
            ? 1
            : 0;
  }
  // A group of one is closed whatever it lacks. While a node is silent or full, waking it may not help.
  if (!deps_.roles.Sort(NodeRoles::Silent::kLeftOut).others) {
    while (space > 0 && !closed_.empty()) {
      WakeIfUnfit(closed_.extract(closed_.begin()).value(), space);
    }
  }
  if (seen_all_) {
    return;
  }
  const auto next = deps_.catalog.ListAfter(seen_up_to_, kSeenAtOnce);
  for (const auto& [name, record] : next) {
    if (space <= 0) {
      return;
    }
    if (record.state == CatalogRecord::State::kReady) {
      WakeIfUnfit(record.partition, space);
    }
    seen_up_to_ = name;
  }
  seen_all_ = next.size() < kSeenAtOnce;
}

// Once a group has a leader, the node of that leader counts it.
void GroupWaker::ForgetStarted() {
  for (auto it = starting_.begin(); it != starting_.end();) {
    const auto open = deps_.registry.Find(it->first);
    const bool is_starting = open ? open->transactions().members().leader == ReplicaId{}
                                  : deps_.repositories.HasReplica(it->first);
    it = is_starting && ++it->second <= kStartingPollsMax ? std::next(it) : starting_.erase(it);
  }
}

void GroupWaker::WakeIfUnfit(PartitionId partition, int& space) {
  if (deps_.registry.Find(partition)) {
    return;
  }
  if (const GroupPlan plan = PlanClosed(partition); !plan.members.complete) {
    deps_.repositories.Wake(partition);
    starting_.emplace(partition, 0);
    --space;
  } else if (plan.addition && !deps_.roles.IsReadReplica(deps_.roles.self())) {
    unfed_.insert(partition);
  }
}

void GroupWaker::NoteRenamed(PartitionId partition) {
  const MutexLock lock(mutex_);
  renamed_.insert(partition);
}

void GroupWaker::FollowRenames() {
  MutexLock lock(mutex_);
  const std::set<PartitionId> renamed = std::exchange(renamed_, {});
  lock.Unlock();
  if (nodes_.read_replicas.empty() || QUORATE_INJECTED(injected_bugs, overlook_renames)) {
    return;
  }
  int space = CountUnfinishedMax(deps_.open_max) - static_cast<int>(starting_.size());
  for (const PartitionId partition : renamed) {
    if (space > 0) {
      deps_.placement.Reconsider(partition);
      WakeIfUnfit(partition, space);
    } else {
      NoteRenamed(partition);
    }
  }
}

void GroupWaker::WakeUnfed() {
  int space = unfed_.empty() ? 0 : deps_.placement.CountFreeFeeds();
  for (std::size_t seen = 0; space > 0 && !unfed_.empty() && seen < kSeenAtOnce; ++seen) {
    const PartitionId partition = unfed_.extract(unfed_.begin()).value();
    if (!deps_.registry.Find(partition) && PlanClosed(partition).addition) {
      deps_.repositories.Wake(partition);
      --space;
    }
  }
}

// What the group of a closed replica may need, as far as its stored members show.
GroupPlan GroupWaker::PlanClosed(PartitionId partition) const {
  const StorageId storage_id = deps_.records.StoredAs(partition);
  const Result<log::Member> stored = deps_.stores.logs->FindMember(storage_id);
  if (!stored) {
    return {.members = {.complete = true}};
  }
  const Result<log::StoredReplica> log = deps_.stores.logs->FindReplica(storage_id);
  const auto members = consensus::ConfState::Decode(stored->conf_state);
  // A group that fell asleep has applied its whole log. Otherwise the rest may change the members.
  if (!log || !members || stored->conf_state_lsn < log->last ||
      !members->Contains(stored->identity.replica) || members->voters.empty()) {
    return {};
  }
  // Without progress, no learner may vote, and a plan that needs one is not complete.
  return PlanGroup({.partition = partition,
                    .leader = members->voters.front(),
                    .members = *members,
                    .last = log->last},
                   deps_.catalog.FindName(partition), nodes_);
}

}  // namespace quorate::cluster
