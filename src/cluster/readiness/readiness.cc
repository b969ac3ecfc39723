#include "cluster/readiness/readiness.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <ranges>
#include <utility>

#include "base/injected_bug.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/partition/partition.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t kPendingGroupsMax = 2000;
// A node that is connected and reports nothing for so long counts as failed. It makes its own checks when it serves.
constexpr std::chrono::seconds kPatienceWithStarts(10);
// The check of a suspect replica needs the answer of every voter, and one of those may have failed.
constexpr std::chrono::minutes kPatienceWithChecks(2);
constexpr std::chrono::milliseconds kPauseWhileWaiting(500);
constexpr std::chrono::seconds kConditionsAskedEvery(5);
constexpr std::chrono::seconds kLeaderlessMax(20);

Error Waiting(std::string reason) {
  return {Code::kUnavailable, std::move(reason)};
}

bool HasReplicasToCheck(const std::optional<CatalogRecord>& record) {
  return record && record->state != CatalogRecord::State::kDeleting &&
         !record->is_unfinished_fork();
}

}  // namespace

bool Readiness::Barrier::HasPassed(txn::TransactionManager& group) {
  if (const auto answer = asked_ ? asked_->get({.timeout = {}}) : std::nullopt) {
    passed_ = answer->has_value();
    asked_.reset();
  }
  if (!passed_ && !asked_) {
    group.ReadSnapshot(
        [done = asked_.emplace().NewCallback()](const Result<txn::Snapshot>& current) mutable {
          std::move(done)(current ? Ok() : Status(current.error()));
        });
  }
  return passed_;
}

Readiness::Readiness(Deps deps) : deps_(std::move(deps)) {
  pending_.try_emplace(kMetaPartition);
  is_complete_ = deps_.links.Peers().empty();  // A single node has nothing to wait for.
}

Status Readiness::Check() const {
  const MutexLock lock(mutex_);
  return is_complete_ ? Ok() : Waiting("this node has not caught up yet: " + waits_for_);
}

void Readiness::Poll() {
  if (is_complete_ || deps_.env.clock.Monotonic() < examines_at_) {
    return;
  }
  if (const Status advanced = Advance(); !advanced) {
    const MutexLock lock(mutex_);
    waits_for_ = advanced.error().message();
    return;
  }
  const auto took = deps_.env.clock.Monotonic() - begun_;
  deps_.env.logger.Info(
      "node has caught up",
      {{"milliseconds", static_cast<std::uint64_t>(took / std::chrono::milliseconds(1))}});
  is_complete_ = true;
}

Status Readiness::Advance() {
  if (!catalog_barrier_.HasPassed(deps_.meta)) {
    return Waiting("its catalog is not known to be current");
  }
  QUORATE_TRY(deps_.takeover.FollowName());
  const std::vector<NodeId> witnesses = QUORATE_TRY(FindWitnesses());
  const StartedNode self = QUORATE_TRY(DescribeSelf(witnesses));
  TakeNextGroups();
  const std::size_t before = pending_.size();
  const Status examined = Examine(witnesses, self);
  if (2 * pending_.size() > before) {  // Most will be surveyed again.
    examines_at_ = deps_.env.clock.Monotonic() + kPauseWhileWaiting;
  }
  QUORATE_TRY(examined);
  if (pending_.empty() && has_taken_all_) {
    if (self.is_new) {
      // If the record stays, the next start only waits for more.
      static_cast<void>(deps_.records.ForgetCatchingUp());
    }
    return Ok();
  }
  return Waiting(fmt::format(
      "{} of {} partitions are checked{}", taken_ - pending_.size(),
      std::max(taken_, deps_.catalog.size() + 1),
      pending_.empty() ? ""
                       : fmt::format(", and partition {} waits for a vote, a copy or entries",
                                     pending_.begin()->first.value)));
}

Result<std::vector<NodeId>> Readiness::FindWitnesses() const {
  std::vector<peer::PeerState> peers = deps_.links.Peers();
  std::erase_if(
      peers, [this](const peer::PeerState& peer) { return deps_.nodes.IsReadReplica(peer.node); });
  const bool is_patient =
      deps_.env.clock.Monotonic() - begun_ < deps_.meta.pace().Extend(kPatienceWithStarts);
  return deps_.reach.ListWorking(peers, deps_.health.table(), is_patient);
}

Result<StartedNode> Readiness::DescribeSelf(const std::vector<NodeId>& witnesses) const {
  using State = NodeRecord::State;
  const bool is_new = QUORATE_TRY(deps_.records.IsCatchingUp());
  StartedNode self{.self = deps_.self, .is_new = is_new, .replicas = deps_.nodes.replicas()};
  for (const auto& [former, record] : deps_.takeover.ListFormerIds()) {
    if (record.state != State::kReplaced && record.state != State::kRemoved &&
        !record.is_read_replica()) {
      return Waiting(fmt::format("it has yet to take over from node {}", former.value));
    }
    self.replaces.insert(former);
  }
  for (const auto& [node, record] : deps_.nodes.List()) {
    if (record.is_read_replica()) {
      self.read_replicas.insert(node);
    }
    if (node == deps_.self || deps_.links.Reaches(node)) {
      self.alive.insert(node);
    } else if (self.is_new && (record.state == State::kRemoved ||
                               record.state == State::kReplaced || !deps_.takeover.has_name())) {
      self.replaces.insert(node);  // Without a name, any silent node may be its former id.
    }
    const bool is_witness = std::ranges::count(witnesses, node) > 0;
    // A member whose disk hangs keeps its votes, like a full one. Its groups still need this node.
    const bool hangs = !is_witness && record.state == State::kMember && !record.is_read_replica() &&
                       self.alive.contains(node);
    if (record.state == State::kLeaving || (!is_witness && !hangs)) {
      continue;
    }
    if (hangs || deps_.health.FullAt(node)) {
      self.full.insert(node);
    } else {
      ++self.places;
    }
  }
  return self;
}

// A group that is created later begins with this node up to date, or without it.
void Readiness::TakeNextGroups() {
  const std::size_t room = kPendingGroupsMax - pending_.size();
  if (has_taken_all_ || room == 0) {
    return;
  }
  const std::vector<PartitionId> next = deps_.catalog.ListPartitionsAfter(taken_up_to_, room);
  for (const PartitionId partition : next) {
    pending_.try_emplace(partition);
    taken_up_to_ = partition;
  }
  taken_ += next.size();
  has_taken_all_ = next.size() < room;
}

Status Readiness::Examine(const std::vector<NodeId>& witnesses, const StartedNode& self) {
  const auto asked = pending_ | std::views::keys | std::ranges::to<std::vector>();
  Groups groups = QUORATE_TRY(deps_.survey.AskEach(witnesses, asked));
  const bool counts_checks = deps_.env.clock.Monotonic() - begun_ < kPatienceWithChecks;
  Groups sleeping;
  for (const PartitionId partition : asked) {
    const auto group = groups.find(partition);
    const bool counts =
        group != groups.end() &&
        (partition == kMetaPartition || HasReplicasToCheck(deps_.catalog.Find(partition)));
    const CatchUpNeed need = counts && !QUORATE_INJECTED(injected_bugs, owe_nothing)
                                 ? FindCatchUpNeed(group->second, self)
                                 : CatchUpNeed::kNone;
    if (need == CatchUpNeed::kEntries && deps_.awaits_repair(partition, counts_checks)) {
      continue;
    }
    const std::shared_ptr<Partition> open = deps_.registry.Find(partition);
    if (need == CatchUpNeed::kNone ||
        (need == CatchUpNeed::kEntries && open != nullptr &&
         pending_.at(partition).barrier.HasPassed(open->transactions()))) {
      pending_.erase(partition);
    } else if (need == CatchUpNeed::kEntries && open == nullptr) {
      sleeping.insert(*group);
    }
  }
  QUORATE_TRY(ExamineSleeping(witnesses, sleeping));
  LeaveOutHopeless(witnesses, self, groups);
  return Ok();
}

Status Readiness::ExamineSleeping(const std::vector<NodeId>& witnesses, const Groups& sleeping) {
  const std::set<PartitionId> different =
      QUORATE_TRY(deps_.catch_up.ListDifferent(witnesses, sleeping));
  auto woken = static_cast<std::size_t>(
      std::ranges::count_if(pending_, [](const auto& one) { return one.second.is_woken; }));
  for (const auto& [partition, group] : sleeping) {
    if (!different.contains(partition)) {
      pending_.erase(partition);
    } else if (bool& is_woken = pending_.at(partition).is_woken;
               (is_woken || woken < deps_.woken_max) && deps_.repositories.HasReplica(partition)) {
      woken += std::exchange(is_woken, true) ? 0 : 1;
      deps_.repositories.Wake(partition);
    }
  }
  return Ok();
}

void Readiness::LeaveOutHopeless(const std::vector<NodeId>& witnesses, const StartedNode& self,
                                 const Groups& groups) {
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
  if (pending_.empty() || now < std::max(asks_conditions_at_, begun_ + kConditionsAskedEvery)) {
    return;
  }
  asks_conditions_at_ = now + kConditionsAskedEvery;
  const ReplicaConditions conditions = deps_.ask_conditions(witnesses);
  for (const auto& [partition, group] : groups) {
    if (partition == kMetaPartition || !pending_.contains(partition)) {
      continue;
    }
    if (const std::string why = WhyHopeless(group, self, conditions); !why.empty()) {
      deps_.env.logger.Warn("readiness does not wait for a partition",
                            {{"partition", partition.value}, {"reason", why}});
      pending_.erase(partition);
    }
  }
}

// Empty: waiting may help.
std::string Readiness::WhyHopeless(const SurveyedGroup& group, const StartedNode& self,
                                   const ReplicaConditions& conditions) {
  const auto damaged = conditions.damaged.find(group.partition);
  const bool has_damage = damaged != conditions.damaged.end();
  const auto all_voters = [&](const auto& holds) {
    return std::ranges::all_of(
        group.voters, [&](NodeId voter) { return !self.alive.contains(voter) || holds(voter); });
  };
  if (has_damage && all_voters([&](NodeId voter) { return damaged->second.contains(voter); })) {
    return "no running voter has an intact replica";
  }
  if (all_voters([this](NodeId voter) {
        return (voter == deps_.self ? deps_.health.FullHere() : deps_.health.FullAt(voter))
            .has_value();
      })) {
    return "the disks of all its running voters are full";
  }
  // A group that sleeps has no leader either.
  Pending& pending = pending_.at(group.partition);
  const bool is_awake =
      has_damage || pending.is_woken || deps_.registry.Find(group.partition) != nullptr;
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
  if (!is_awake || group.leader != NodeId{} || conditions.copying.contains(group.partition)) {
    pending.leaderless_since.reset();
    return "";
  }
  pending.leaderless_since = pending.leaderless_since.value_or(now);
  return now - *pending.leaderless_since < deps_.meta.pace().Extend(kLeaderlessMax)
             ? ""
             : "it elects no leader";
}

}  // namespace quorate::cluster
