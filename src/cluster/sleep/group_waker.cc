#include "cluster/sleep/group_waker.h"

#include <algorithm>
#include <memory>

#include "cluster/common/unsafe_options.h"
#include "cluster/partition/partition.h"

namespace quorate::cluster {
namespace {

// A group without a majority never gets a leader, and must not keep the others waiting.
constexpr std::chrono::seconds kStartingMax(5);

}  // namespace

int CountUnfinishedMax(std::size_t open_max) {
  return static_cast<int>(std::clamp<std::size_t>(open_max / 8, 4, 150));
}

GroupWaker::GroupWaker(const Deps& deps)
    : deps_(deps),
      unfit_(
          deps.queues,
          {.name = "wake_unfit",
           .feed = ReplicaScanner::Feed::kPasses,
           .find_due = [this](const auto& one) { return DueIf(FindNeed(one) == Need::kMembers); },
           .process = [this](PartitionId id, const auto&) { return WakeIfUnfit(id); },
           .is_busy = std::bind_front(&GroupWaker::IsStarting, this),
           .count_slots = std::bind_front(&GroupWaker::CountSlots, this)}),
      unfed_(deps.queues,
             {.name = "wake_for_read_replicas",
              .feed = ReplicaScanner::Feed::kPasses,
              .find_due =
                  [this](const auto& one) { return DueIf(FindNeed(one) == Need::kReadReplica); },
              .process = [this](PartitionId id, const auto&) { return unfed_.Wake(id), Ok(); },
              .is_busy = std::bind_front(&GroupWaker::IsStarting, this),
              .count_slots = [this] { return deps_.placement.CountFreeCopySlots(); }}),
      // A group of one is closed whatever it lacks. While a node is silent or full, waking it may not help.
      closed_(
          deps.queues,
          {.name = "wake_again",
           .feed = ReplicaScanner::Feed::kPassesAndChanges,
           .find_due = std::bind_front(&GroupWaker::FindLedHere, this),
           .process = [this](PartitionId id, const auto&) { return unfit_.Add(id), Ok(); },
           .count_slots =
               [this] { return deps_.roles.Sort(NodeRoles::Silent::kLeftOut).others ? 0 : 1; }}) {
}

void GroupWaker::Poll() {
  // A node that is away for a moment wakes nothing.
  const NodesForReplicas nodes = deps_.roles.Sort(NodeRoles::Silent::kUsable);
  if (const MutexLock lock(mutex_); nodes != nodes_) {
    nodes_ = nodes;
    unfit_.RequestPass();
    unfed_.RequestPass();
  }
  for (ReplicaQueue* queue : {&closed_, &unfit_, &unfed_}) {
    static_cast<void>(queue->Run());  // These jobs do not fail.
  }
}

Status GroupWaker::WakeIfUnfit(PartitionId partition) {
  if (FindNeed(deps_.queues.scanner.Read(partition)) == Need::kMembers) {
    unfit_.Wake(partition);
  } else {
    unfed_.Review(partition);
  }
  return Ok();
}

// Once a group has a leader, the node of that leader counts it.
bool GroupWaker::IsStarting(PartitionId partition, std::chrono::nanoseconds open_for) const {
  const std::shared_ptr<Partition> open = deps_.registry.Find(partition);
  return open_for < kStartingMax &&
         (open == nullptr || open->transactions().members().leader == ReplicaId{});
}

int GroupWaker::CountSlots() const {
  const auto is_unfinished = [this](const std::shared_ptr<Partition>& partition) {
    return partition->transactions().status().leading &&
           !deps_.placement.IsComplete(partition->id());
  };
  return CountUnfinishedMax(deps_.open_max) -
         static_cast<int>(std::ranges::count_if(deps_.registry.List(), is_unfinished));
}

// A follower may close before it has applied everything, and would wake its group again and again.
Delay GroupWaker::FindLedHere(const ScannedReplica& replica) const {
  return DueIf(replica.member &&
               deps_.registry.LastLeader(replica.partition) == replica.member->identity.replica &&
               FindNeed(replica) != Need::kNothing);
}

// Returns what the group of a closed replica may need, as far as its stored members show.
GroupWaker::Need GroupWaker::FindNeed(const ScannedReplica& replica) const {
  if (!replica.is_ready() || !replica.member || deps_.registry.Find(replica.partition)) {
    return Need::kNothing;
  }
  const Result<log::StoredReplica> log = deps_.stores.logs->FindReplica(replica.storage_id);
  const Result<consensus::ConfState>& members = replica.members;
  const bool feeds = !deps_.roles.IsReadReplica(deps_.roles.self());
  const MutexLock lock(mutex_);
  const std::size_t running =
      QUORATE_INJECTED(injected_bugs, wake_only_among_usable)
          ? nodes_.usable.size()
          : nodes_.usable.size() + nodes_.leaving.size() + nodes_.drained.size();
  if (running + nodes_.read_replicas.size() < 2) {
    return Need::kNothing;
  }
  // A group that fell asleep has applied its whole log. Otherwise the rest may change the members.
  if (!log || !members || replica.member->conf_state_lsn < log->last ||
      !members->Contains(replica.member->identity.replica) || members->voters.empty()) {
    return Need::kMembers;
  }
  // Without progress, no learner may vote, and a plan that needs one is not complete.
  const GroupPlan plan = PlanGroup({.partition = replica.partition,
                                    .leader = members->voters.front(),
                                    .members = *members,
                                    .last = log->last},
                                   replica.name, nodes_);
  if (!plan.members.complete) {
    return Need::kMembers;
  }
  return plan.addition && feeds ? Need::kReadReplica : Need::kNothing;
}

}  // namespace quorate::cluster
