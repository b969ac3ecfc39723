#include "cluster/placement/placement.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "base/fault_point.h"
#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_until_current.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kMoveOrdered(60);  // Balancer repeats the order long before that.
constexpr std::chrono::seconds kOrderTimeout(10);
constexpr std::chrono::seconds kReplicaCountTimeout(1);
// For a far or slow leader. The pace leaves out a single such node.
constexpr std::chrono::seconds kHandOverTakes(3);
// Groups that stay awake here for the copies of read replicas. The others wait asleep.
constexpr int kFeedsMax = 32;

constexpr const char* kWaitsForChange = "a change of its members is being committed";
constexpr const char* kWaitsForSuccessor =
    "its leader hands over first, to a voter that runs and has the whole log";

// This node's catalog may be too old to show that a learner is on a read replica.
bool PromotesUnknownNode(const consensus::ConfChange& change, const NodesForReplicas& nodes) {
  return std::ranges::any_of(change.changes, [&nodes](const consensus::ConfChange::Single& step) {
    return step.kind == consensus::ConfChangeKind::kAddVoter &&
           !nodes.zones.contains(NodeOf(step.replica));
  });
}

std::ptrdiff_t CountVotersAmong(Partition& partition, const NodeRoles::Successors& successors) {
  std::ptrdiff_t count = 0;
  for (const NodeId voter : NodesOf(partition.transactions().members().voters)) {
    for (const auto& [fitness, nodes] : successors) {
      count += std::ranges::count(nodes, voter);
    }
  }
  return count;
}

}  // namespace

// A member that comes back after a long absence must find its replica of the catalog in use: nothing
// else tells it what became of the others.
NodesForReplicas Placement::NodesForMeta(NodesForReplicas nodes) const {
  const NodeTable::Nodes known = deps_.nodes.List();
  nodes.in_leader_zones = deps_.roles.ListInLeaderZones();
  for (const NodeId node : std::exchange(nodes.gone, {})) {
    const bool removed = known.at(node).state == NodeRecord::State::kRemoved;
    (removed ? nodes.gone : nodes.absent).push_back(node);
  }
  for (const auto& [node, record] : known) {
    if (record.state == NodeRecord::State::kDrained ||
        record.state == NodeRecord::State::kLeaving) {
      nodes.retiring.push_back(node);
    }
  }
  // A node that leaves needs the catalog as long as it has replicas: it learns there which of them were deleted.
  const txn::TransactionManager::Members members = deps_.meta.members();
  const std::vector<NodeId> has_catalog = NodesBut(NodeId{}, members.voters, members.learners);
  const auto stays = [&](NodeId node) {
    return !deps_.departures.IsEmptied(node) && std::ranges::count(has_catalog, node) > 0;
  };
  for (const NodeId node : std::exchange(nodes.leaving, {})) {
    (stays(node) ? nodes.drained : nodes.leaving).push_back(node);
  }
  for (ReadReplica& reader : nodes.read_replicas) {
    if (reader.state == ReadReplica::State::kLeaves && stays(reader.node)) {
      reader.state = ReadReplica::State::kKeeps;
    }
  }
  return nodes;
}

void Placement::PlaceMembers() {
  const NodesForReplicas nodes = deps_.roles.Sort(NodeRoles::Silent::kLeftOut);
  const NodesForReplicas for_meta = NodesForMeta(nodes);
  {
    const MutexLock lock(mutex_);
    if (nodes != placed_for_) {
      placed_for_ = nodes;
      complete_.clear();
    }
    if (for_meta !=
        meta_placed_for_) {  // Alone when a node was replaced first, and is removed now.
      meta_placed_for_ = for_meta;
      complete_.erase(kMetaPartition);
    }
  }
  ForgetClosedFeeds();
  is_catalog_current_.reset();
  if (nodes.usable.size() + nodes.leaving.size() + nodes.gone.size() + nodes.drained.size() +
          nodes.full.size() + nodes.read_replicas.size() <
      2) {
    return;
  }
  const std::vector<NodeId> may_lead = deps_.roles.ListMayLead();
  const bool leads = std::ranges::count(may_lead, deps_.roles.self()) > 0;
  const Fitness fitness = leads ? deps_.roles.FitnessOf(deps_.roles.self()) : Fitness::kUnfit;
  const NodeRoles::Successors fitter = deps_.roles.ListFitterThan(fitness);
  LogFitness(fitness);
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
  std::erase_if(next_attempts_, [now](const auto& one) { return one.second <= now; });
  const NodeSpaceMap rooms = deps_.capacity.List();
  // A replica can win an election and never begin to lead, because its disk keeps it from applying.
  const bool stalls = !leads && deps_.health.Here().slow_log;
  for (const std::shared_ptr<Partition>& partition : deps_.registry.List()) {
    if (!partition->transactions().status().leading &&
        !(stalls && partition->DescribeGroup().elected)) {
      const MutexLock lock(mutex_);
      complete_.erase(partition->id());  // Another leader may change the group.
      deleted_.erase(partition->id());
      asked_.erase(partition->id());
      feeds_.erase(partition->id());
      waits_.erase(partition->id());
      next_attempts_.erase(partition->id());
      rounds_.erase(partition->id());
      continue;
    }
    const PartitionId id = partition->id();
    const bool may_go =
        !fitter.empty() && !IsUnfinishedFork(id) && QUORATE_FAULT_STATUS("cluster.hand_over");
    if (next_attempts_.contains(id)) {
      continue;
    }
    if (may_go && !leads && HandOver(*partition, fitter)) {
      AwaitSuccessor(id, {});
      NoteWait(id, kWaitsForSuccessor);
      continue;
    }
    const bool yields = may_go && leads && !deps_.chosen.StaysHere(id, fitness);
    if (yields && CountVotersAmong(*partition, fitter) > 1 && HandOver(*partition, fitter)) {
      AwaitSuccessor(id, kHandOverTakes);
      continue;
    }
    // The only fitter voter may have handed over to be removed, so a change of members goes first.
    const bool changes =
        NeedsPlacing(id) &&
        PlaceMembersOf(*partition, id == kMetaPartition ? for_meta : nodes, may_lead, rooms);
    if (yields && !changes && HandOver(*partition, fitter)) {
      AwaitSuccessor(id, kHandOverTakes);
    }
  }
}

// A group that closes while this node leads it stays in the tables.
void Placement::Forget(PartitionId deleted) {
  const MutexLock lock(mutex_);
  complete_.erase(deleted);
  deleted_.erase(deleted);
  asked_.erase(deleted);
  waits_.erase(deleted);
}

void Placement::ForgetExpired() {
  std::erase_if(rounds_, [this](const auto& one) { return !deps_.registry.Find(one.first); });
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
  const MutexLock lock(mutex_);
  std::erase_if(moves_, [now](const auto& one) { return one.second.until <= now; });
  std::erase_if(no_room_, [now](const auto& one) { return one.second <= now; });
}

// Another attempt during a hand-over would start a second election.
void Placement::AwaitSuccessor(PartitionId partition, std::chrono::nanoseconds at_least) {
  next_attempts_[partition] =
      deps_.env.clock.Monotonic() + at_least + 2 * deps_.meta.pace().round();
}

void Placement::LogFitness(Fitness fitness) {
  const bool leads = fitness == Fitness::kFit;
  if (led_.exchange(leads) == leads) {
    return;
  }
  const HealthReport health = deps_.health.Here();
  std::vector<std::string> problems;
  for (const Condition& problem : health.Problems()) {
    problems.push_back(problem.text);
  }
  for (const Handicap& handicap : health.handicaps) {
    problems.push_back(handicap.what);
  }
  if (health.outside_leader_zones) {
    problems.emplace_back("it is outside cluster.leader_zones");
  }
  deps_.env.logger.Info(leads ? "this node may lead" : "this node hands its leaderships over",
                        {{"problems", fmt::format("{}", fmt::join(problems, "; "))}});
}

bool Placement::NeedsPlacing(PartitionId partition) const {
  const MutexLock lock(mutex_);
  return !complete_.contains(partition) || deleted_.contains(partition) ||
         feeds_.contains(partition);
}

// Only its leader can finish a fork, so leader and members stay until then.
bool Placement::IsUnfinishedFork(PartitionId partition) const {
  const std::optional<CatalogRecord> record = deps_.catalog.Find(partition);
  return record && record->is_unfinished_fork();
}

bool Placement::IsComplete(PartitionId partition) const {
  const MutexLock lock(mutex_);
  return complete_.contains(partition);
}

bool Placement::IsStillComplete(PartitionId partition) const {
  const NodesForReplicas nodes = deps_.roles.Sort(NodeRoles::Silent::kLeftOut);
  const MutexLock lock(mutex_);
  return nodes == placed_for_ && complete_.contains(partition);
}

void Placement::Reconsider(PartitionId partition) {
  const MutexLock lock(mutex_);
  complete_.erase(partition);
}

void Placement::NoteWait(PartitionId partition, std::string wait) {
  const MutexLock lock(mutex_);
  if (wait.empty()) {
    waits_.erase(partition);
  } else {
    waits_.insert_or_assign(partition, std::move(wait));
  }
}

std::map<PartitionId, std::string> Placement::ListWaits() const {
  MutexLock lock(mutex_);
  std::map<PartitionId, std::string> waits = waits_;
  lock.Unlock();
  std::erase_if(waits,
                [this](const auto& one) { return deps_.registry.Find(one.first) == nullptr; });
  return waits;
}

bool Placement::Feeds(PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto found = feeds_.find(partition);
  return found != feeds_.end() && found->second == Feed::kCopy;
}

int Placement::CountFreeCopySlots() const {
  const auto copies = [](const auto& one) { return one.second == Feed::kCopy; };
  const MutexLock lock(mutex_);
  return kFeedsMax - static_cast<int>(std::ranges::count_if(feeds_, copies));
}

void Placement::ForgetClosedFeeds() {
  const MutexLock lock(mutex_);
  for (auto one = feeds_.begin(); one != feeds_.end();) {
    if (deps_.registry.Find(one->first) == nullptr) {
      complete_.erase(one->first);
      one = feeds_.erase(one);
    } else {
      ++one;
    }
  }
}

// Returns the step to take now.
MemberPlan Placement::NotePlan(PartitionId partition, const GroupPlan& plan) {
  const bool adds =
      plan.addition && !plan.members.change &&
      (partition == kMetaPartition || plan.feed == Feed::kCopy || CountFreeCopySlots() > 0);
  const MutexLock lock(mutex_);
  if (plan.members.complete) {
    complete_.insert(partition);
    moves_.erase(partition);
  } else {
    complete_.erase(partition);
  }
  if (plan.feed == Feed::kNothing) {
    feeds_.erase(partition);
  } else {
    feeds_.insert_or_assign(partition, adds ? Feed::kCopy : plan.feed);
  }
  return adds ? MemberPlan{.change = plan.addition} : plan.members;
}

bool Placement::HandOver(Partition& partition, const NodeRoles::Successors& successors) {
  Partition::Group group = partition.DescribeGroup();
  // An outgoing voter may already know that it has left.
  std::erase_if(group.progress, [&group](const consensus::PeerProgress& peer) {
    return std::ranges::count(group.members.voters, peer.id) == 0;
  });
  const std::optional<ReplicaId> next = ChooseSuccessor({.partition = partition.id(),
                                                         .leader = partition.replica(),
                                                         .last = group.last,
                                                         .progress = std::move(group.progress)},
                                                        successors);
  return next && partition.TransferLeadership(*next).has_value();
}

std::optional<ReplicaId> Placement::ChooseSuccessor(const GroupState& group,
                                                    const NodeRoles::Successors& successors) {
  const MutexLock lock(mutex_);
  ReplicaId& asked = asked_[group.partition];
  std::optional<ReplicaId> next;
  for (const auto& [fitness, nodes] : successors) {
    const std::optional<ReplicaId> found = ChooseNextLeader(group, nodes, asked);
    if (found && (!next || next == asked)) {  // A less fit one is better than one that refuses.
      next = found;
    }
  }
  asked = next.value_or(asked);
  return next;
}

// A replica that must leave accepts a successor that should not lead, if there is no other.
Status Placement::HandOverToLeave(Partition& partition, const GroupState& group,
                                  const std::vector<NodeId>& usable) {
  std::optional<ReplicaId> next =
      ChooseSuccessor(group, deps_.roles.ListFitterThan(Fitness::kUnfit));
  if (!next) {
    next = ChooseSuccessor(group, {{Fitness::kUnfit, usable}});
  }
  if (!next) {
    return Ok();
  }
  // The successor may have restarted since the last order. Without one it would remove the new replica as surplus.
  if (group.move && group.move->from == deps_.roles.self()) {
    OrderMoveAt(NodeOf(*next), group.partition, *group.move);
  }
  AwaitSuccessor(group.partition, {});
  return partition.TransferLeadership(*next);
}

bool Placement::PlaceMembersOf(Partition& partition, const NodesForReplicas& nodes,
                               const std::vector<NodeId>& may_lead, const NodeSpaceMap& rooms) {
  Partition::Group group = partition.DescribeGroup();
  if (IsUnfinishedFork(partition.id())) {
    NoteWait(partition.id(), "it is a fork that is not finished");
    return true;
  }
  if (!group.leading || !group.settled) {
    NoteWait(partition.id(), "its leader has yet to apply an election or a change of its members");
    return true;
  }
  if (const auto change = DropDeleted(partition.id(), group.members)) {
    static_cast<void>(partition.ChangeMembers(*change));
    NoteWait(partition.id(), kWaitsForChange);
    return true;
  }
  std::vector<ReplicaId> keep_up =
      rounds_[partition.id()].Note(deps_.env.clock.Monotonic(), group.last, group.progress);
  const GroupState state{.partition = partition.id(),
                         .leader = partition.replica(),
                         .members = std::move(group.members),
                         .last = group.last,
                         .progress = std::move(group.progress),
                         .move = FindMove(partition.id()),
                         .may_lead = may_lead,
                         .keep_up = std::move(keep_up),
                         .family = FindFamilyToFollow(partition.id()),
                         .without_room = ListWithoutRoom(partition.id())};
  Weights weights =
      WeighRooms(rooms, deps_.records.SizeOf(partition.id()), FindSharedBytes(partition.id()));
  if (state
          .move) {  // Its planner knew the relatives on all nodes, and the copy checks the space again.
    weights.erase(state.move->to);
  }
  const MemberPlan plan = NotePlan(
      partition.id(), PlanGroup(state, deps_.catalog.FindName(partition.id()), nodes, weights));
  if (plan.complete) {
    rounds_.erase(partition.id());
  }
  NoteWait(partition.id(), TakeStep(partition, state, plan, nodes));
  return plan.change || plan.hand_over;
}

// The node repeats this with each message of the leader.
void Placement::NoteNoRoom(PartitionId partition, NodeId node) {
  constexpr std::chrono::seconds kNoRoomFor(20);  // By then NodeCapacity has asked it again.
  const MutexLock lock(mutex_);
  no_room_[{partition, node}] = deps_.env.clock.Monotonic() + kNoRoomFor;
}

std::vector<NodeId> Placement::ListWithoutRoom(PartitionId partition) const {
  std::vector<NodeId> nodes;
  const MutexLock lock(mutex_);
  for (auto one = no_room_.lower_bound({partition, NodeId{}});
       one != no_room_.end() && one->first.first == partition; ++one) {
    if (one->second > deps_.env.clock.Monotonic()) {
      nodes.push_back(one->first.second);
    }
  }
  return nodes;
}

PartitionId Placement::FindFamilyToFollow(PartitionId partition) const {
  return deps_.records.SharedSizeOf(partition) > deps_.records.SizeOf(partition) / 2
             ? deps_.catalog.FindFirstOrigin(partition)
             : PartitionId{};
}

// How much of the replica each node probably has: the relatives that share files with it here have them there too.
std::map<NodeId, std::uint64_t> Placement::FindSharedBytes(PartitionId partition) const {
  constexpr std::size_t kRelativesMax = 32;
  const std::uint64_t shared = deps_.records.SharedSizeOf(partition);
  std::map<NodeId, std::uint64_t> present;
  for (const PartitionId relative :
       deps_.catalog.ListFamily(partition, shared > 0 ? kRelativesMax : 0)) {
    const GroupDescriptor members = deps_.descriptors.Find(relative).value_or(GroupDescriptor{
        .voters = deps_.catalog.Find(relative).value_or(CatalogRecord()).first_members});
    for (const NodeId node : NodesOf(members.voters)) {
      present[node] =
          std::max(present[node], std::min(shared, deps_.records.SharedSizeOf(relative)));
    }
  }
  return present;
}

std::string Placement::TakeStep(Partition& partition, const GroupState& group,
                                const MemberPlan& plan, const NodesForReplicas& nodes) {
  Status changed;
  if (plan.change) {
    if (PromotesUnknownNode(*plan.change, nodes) || !IsReplicaCountCurrent(group, nodes)) {
      return "the catalog on its leader's node is behind";
    }
    const Status released = deps_.release.CheckMayChange(partition.id(), *plan.change, nodes.gone);
    if (!released) {
      return released.error().message();
    }
    changed = partition.ChangeMembers(*plan.change);
  } else if (plan.hand_over) {
    changed = HandOverToLeave(partition, group, nodes.usable);
  } else {
    return plan.waits_for;
  }
  if (!changed) {
    deps_.env.logger.Info("members not changed yet", {{"partition", partition.id().value},
                                                      {"reason", changed.error().ToString()}});
    return "its members have not changed yet: " + changed.error().message();
  }
  return plan.change ? kWaitsForChange : kWaitsForSuccessor;
}

// A node whose catalog is behind would take two of five replicas for surplus. One barrier serves a whole round.
bool Placement::IsReplicaCountCurrent(const GroupState& group, const NodesForReplicas& nodes) {
  if (group.partition == kMetaPartition || group.members.voters.size() <= nodes.replicas + 1) {
    return true;
  }
  if (!is_catalog_current_) {
    is_catalog_current_ = internal::WaitUntilCurrent(deps_.meta, kReplicaCountTimeout).has_value();
  }
  return *is_catalog_current_ && deps_.nodes.replicas() == nodes.replicas;
}

void Placement::ReplaceDeleted(PartitionId partition, ReplicaId replica) {
  const MutexLock lock(mutex_);
  deleted_.insert_or_assign(partition, replica);
}

// A replica that its node has deleted is not a member any more. The group then gets another one, as any that lacks one.
std::optional<consensus::ConfChange> Placement::DropDeleted(PartitionId partition,
                                                            const consensus::ConfState& members) {
  const MutexLock lock(mutex_);
  const auto found = deleted_.find(partition);
  if (found == deleted_.end()) {
    return std::nullopt;
  }
  const ReplicaId replica = found->second;
  deleted_.erase(found);  // Its node says so again.
  if (members.joint() || !members.Contains(replica)) {
    return std::nullopt;
  }
  complete_.erase(partition);
  deps_.env.logger.Warn("a member of a group has been deleted",
                        {{"partition", partition.value}, {"node", NodeOf(replica).value}});
  return consensus::ConfChange{.changes = {{consensus::ConfChangeKind::kRemove, replica}},
                               .context = {}};
}

void Placement::OrderMoveAt(NodeId node, PartitionId partition, const MemberMove& move) {
  if (node == deps_.roles.self()) {
    MoveReplica(partition, move);
    return;
  }
  deps_.links.Call(node, peer::Channel::kCalls, std::string(internal::kMoveReplica),
                   EncodeFields(internal::MoveReplicaRequest{
                       .partition = partition, .from = move.from, .to = move.to}),
                   kOrderTimeout, [](const Result<std::string>&) {});
}

void Placement::MoveReplica(PartitionId partition, const MemberMove& move) {
  {
    const MutexLock lock(mutex_);
    moves_.insert_or_assign(
        partition, OrderedMove{.move = move, .until = deps_.env.clock.Monotonic() + kMoveOrdered});
    complete_.erase(partition);
  }
  if (!deps_.registry.Find(partition) &&
      deps_.stores.logs->FindMember(deps_.records.StoredAs(partition))) {
    deps_.repositories.Wake(partition);
  }
}

std::optional<MemberMove> Placement::FindMove(PartitionId partition) {
  const MutexLock lock(mutex_);
  const auto found = moves_.find(partition);
  if (found != moves_.end() && found->second.until > deps_.env.clock.Monotonic()) {
    return found->second.move;
  }
  return std::nullopt;
}

Status Placement::MoveLeader(PartitionId id, NodeId to) {
  const std::shared_ptr<Partition> partition = deps_.registry.Find(id);
  if (partition == nullptr || !partition->transactions().status().leading) {
    return Error(Code::kUnavailable, "this node does not lead the group");
  }
  if (IsUnfinishedFork(id)) {
    return Error(Code::kUnavailable, "the fork is not finished");
  }
  if (deps_.chosen.IsChosen(id,
                            deps_.roles.self())) {  // The balancer's node may have restarted since.
    return Error(Code::kUnavailable, "this node was chosen to lead the group");
  }
  // The balancer's node may not know of a new handicap yet.
  if (deps_.roles.FitnessOf(to) > Fitness::kUnproven || !deps_.health.Of(to).handicaps.empty()) {
    return Error(Code::kUnavailable, "the other node would hand the group back");
  }
  if (deps_.repositories.DelayHandOver(id)) {
    return Error(Code::kUnavailable, "requests hold the leader's replica");
  }
  return HandOver(*partition, {{Fitness::kFit, std::vector{to}}})
             ? Ok()
             : Status(Error(Code::kUnavailable, "the other replica is not ready to lead"));
}

void Placement::Register(RpcServer& rpc) {
  rpc.HandleFields<internal::DropReplicaRequest>(internal::kReplicaIsGone, Pool::kRemote,
                                                 [this](const auto& gone, NodeId from) {
                                                   if (NodeOf(gone.replica) == from) {
                                                     ReplaceDeleted(gone.partition, gone.replica);
                                                   }
                                                   return std::string();
                                                 });
  rpc.HandleFields<internal::DropReplicaRequest>(internal::kNoRoomForReplica, Pool::kRemote,
                                                 [this](const auto& refused, NodeId from) {
                                                   NoteNoRoom(refused.partition, from);
                                                   return std::string();
                                                 });
  rpc.HandleFields<internal::MoveReplicaRequest>(
      internal::kMoveReplica, Pool::kRemote, [this](const auto& move, NodeId) {
        MoveReplica(move.partition, {.from = move.from, .to = move.to});
        return std::string();
      });
  rpc.HandleFields<internal::MoveLeaderRequest>(
      internal::kMoveLeader, Pool::kRemote, [this](const auto& move, NodeId) {
        return EmptyResponse(MoveLeader(move.partition, move.to));
      });
}

}  // namespace quorate::cluster
