#include "cluster/placement/placement.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "cluster/rpc/wait_until_current.h"

namespace quorate::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kOpenedMax = 150;  // In one round.
constexpr seconds kCountTimeout(10);
constexpr seconds kCurrentTimeout(2);
constexpr seconds kGivenUpAfter(10);  // Without a word of a node that leaves.
constexpr seconds kMoveOrdered(60);   // Balancer repeats the order long before that.

bool IsMember(const Partition& partition) {
  const txn::TransactionManager::Members members = partition.transactions().members();
  return std::ranges::count(members.voters, partition.replica()) +
             std::ranges::count(members.learners, partition.replica()) >
         0;
}

}  // namespace

std::optional<std::chrono::nanoseconds> Placement::FullFor(NodeId node) const {
  return node == self() ? deps_.health.FullHere() : deps_.health.FullAt(node);
}

// Whether groups can have all their voters on nodes with room.
bool Placement::HasEnoughOthers() const {
  const auto has_room = [this](const auto& one) {
    return one.second.state == NodeRecord::State::kMember && IsAlive(one.first) &&
           !FullFor(one.first);
  };
  return static_cast<std::size_t>(std::ranges::count_if(deps_.nodes.List(), has_room)) >= kVoters;
}

NodesForReplicas Placement::Nodes(Silent silent_ones) const {
  std::map<NodeId, milliseconds> silent;
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    silent.emplace(peer.node, peer.silent_for);
  }
  NodesForReplicas nodes;
  for (const auto& [node, record] : deps_.nodes.List()) {
    const bool alive = IsAlive(node);
    nodes.zones.emplace(node, record.zone);
    if (record.state == NodeRecord::State::kRemoved ||
        (record.state == NodeRecord::State::kReplaced && !alive)) {
      nodes.gone.push_back(node);
    } else if (record.state == NodeRecord::State::kLeaving && alive) {
      nodes.leaving.push_back(node);
    } else if (alive && (record.state == NodeRecord::State::kDrained ||
                         (FullFor(node) > deps_.replace_after && HasEnoughOthers()))) {
      nodes.drained.push_back(node);
    } else if (alive && !FullFor(node)) {
      nodes.usable.push_back(node);
    } else if (!alive && silent.contains(node) && silent.at(node) > deps_.replace_after) {
      nodes.gone.push_back(node);
    } else if (silent_ones == Silent::kUsable) {
      nodes.usable.push_back(node);
    } else {
      nodes.others = true;
      nodes.silent = nodes.silent || !alive;
    }
  }
  const std::vector<NodeId> voters = NodesOf(deps_.meta.members().voters);
  if (voters.size() == 1 && std::ranges::count(NodesThatMayLead(), voters.front()) > 0) {
    nodes.sole_voter = voters.front();
  }
  return nodes;
}

// A member that comes back after a long absence must find its replica of the directory in use: nothing
// else tells it what became of the others.
NodesForReplicas Placement::NodesForMeta(NodesForReplicas nodes) const {
  const NodeTable::Nodes known = deps_.nodes.List();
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
  // A node that leaves needs the directory as long as it has replicas: it learns there which of them were deleted.
  const txn::TransactionManager::Members members = deps_.meta.members();
  const std::vector<NodeId> has_directory = NodesBut(NodeId{}, members.voters, members.learners);
  const MutexLock lock(mutex_);
  for (const NodeId node : std::exchange(nodes.leaving, {})) {
    const bool stays = !emptied_.contains(node) && std::ranges::count(has_directory, node) > 0;
    (stays ? nodes.drained : nodes.leaving).push_back(node);
  }
  return nodes;
}

void Placement::PlaceMembers() {
  const NodesForReplicas nodes = Nodes(Silent::kLeftOut);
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
  if (nodes.usable.size() + nodes.leaving.size() + nodes.gone.size() + nodes.drained.size() < 2) {
    return;
  }
  const std::vector<NodeId> may_lead = NodesThatMayLead();
  const bool leads = std::ranges::count(may_lead, self()) > 0;
  if (led_.exchange(leads) != leads) {
    deps_.env.logger.Info(
        leads ? "this node may lead" : "this node hands its leaderships over",
        {{"problems", fmt::format("{}", fmt::join(deps_.health.Here().Problems(), "; "))}});
  }
  const NodeRoomMap rooms = deps_.rooms.List();
  for (const std::shared_ptr<Partition>& partition : deps_.registry.List()) {
    if (!partition->transactions().status().leading) {
      const MutexLock lock(mutex_);
      complete_.erase(partition->id());  // Another leader may change the group.
      deleted_.erase(partition->id());
      continue;
    }
    if (!leads && HandOver(*partition, may_lead)) {
      continue;
    }
    {
      const MutexLock lock(mutex_);
      if (complete_.contains(partition->id()) && !deleted_.contains(partition->id())) {
        continue;
      }
    }
    PlaceMembersOf(*partition, partition->id() == kMetaPartition ? for_meta : nodes, rooms);
  }
}

bool Placement::IsComplete(PartitionId partition) const {
  const MutexLock lock(mutex_);
  return complete_.contains(partition);
}

bool Placement::IsStillComplete(PartitionId partition) const {
  const NodesForReplicas nodes = Nodes(Silent::kLeftOut);
  const MutexLock lock(mutex_);
  return nodes == placed_for_ && complete_.contains(partition);
}

std::vector<NodeId> Placement::NodesThatMayLead() const {
  std::vector<NodeId> may_lead;
  for (const auto& [node, record] : deps_.nodes.List()) {
    const bool member =
        record.state == NodeRecord::State::kMember || record.state == NodeRecord::State::kReplaced;
    const HealthReport health = node == self() ? deps_.health.Here() : deps_.health.Of(node);
    if (member && IsAlive(node) && health.MayLead()) {
      may_lead.push_back(node);
    }
  }
  return may_lead;
}

bool Placement::HandOver(Partition& partition, const std::vector<NodeId>& may_lead) {
  Partition::Group group = partition.DescribeGroup();
  const std::optional<ReplicaId> next = ChooseNextLeader({.partition = partition.id(),
                                                          .leader = partition.replica(),
                                                          .last = group.last,
                                                          .progress = std::move(group.progress)},
                                                         may_lead);
  return next && partition.TransferLeadership(*next).has_value();
}

void Placement::PlaceMembersOf(Partition& partition, const NodesForReplicas& nodes,
                               const NodeRoomMap& rooms) {
  Partition::Group group = partition.DescribeGroup();
  if (!group.leading || !group.settled) {
    return;
  }
  if (const auto change = DropDeleted(partition.id(), group.members)) {
    static_cast<void>(partition.ChangeMembers(*change));
    return;
  }
  const GroupState state{.partition = partition.id(),
                         .leader = partition.replica(),
                         .members = std::move(group.members),
                         .last = group.last,
                         .progress = std::move(group.progress),
                         .move = FindMove(partition.id())};
  const MemberPlan plan =
      PlanMembers(state, nodes, WeighRooms(rooms, deps_.records.SizeOf(partition.id())));
  if (plan.complete) {
    const MutexLock lock(mutex_);
    complete_.insert(partition.id());
    moves_.erase(partition.id());
  }
  Status changed;
  if (plan.change && deps_.release.MayChange(partition.id(), *plan.change)) {
    changed = partition.ChangeMembers(*plan.change);
  } else if (plan.hand_over) {
    std::optional<ReplicaId> next = ChooseNextLeader(state, NodesThatMayLead());
    if (!next) {
      next = ChooseNextLeader(state, nodes.usable);
    }
    if (next) {
      changed = partition.TransferLeadership(*next);
    }
  }
  if (!changed) {
    deps_.env.logger.Info("members not changed yet", {{"partition", partition.id().value},
                                                      {"reason", changed.error().ToString()}});
  }
}

std::vector<BalancedNode> Placement::NodesToBalance() const {
  const std::vector<NodeId> may_lead = NodesThatMayLead();
  const NodesForReplicas known = Nodes(Silent::kLeftOut);
  std::vector<BalancedNode> nodes;
  for (const NodeId node : known.usable) {
    nodes.push_back({.node = node,
                     .zone = known.zones.at(node),
                     .may_lead = std::ranges::count(may_lead, node) > 0});
  }
  return nodes;
}

void Placement::ReplaceDeleted(PartitionId partition, ReplicaId replica) {
  const MutexLock lock(mutex_);
  deleted_.insert_or_assign(partition, replica);
}

// A replica that its node has deleted is no member any more. The group then gets another one, as any that lacks one.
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
    return Error(Code::kUnavailable, "the group is not led here");
  }
  if (partition->IsReceiving()) {
    return Error(Code::kUnavailable, "a large push is arriving");
  }
  return HandOver(*partition, {to})
             ? Ok()
             : Status(Error(Code::kUnavailable, "the other replica is not ready to lead"));
}

// Whether the group of a closed replica may need a change, as far as its stored members show.
bool Placement::MayNeedChange(PartitionId partition, const NodesForReplicas& nodes) const {
  const PartitionId number = deps_.records.StoredAs(partition);
  const Result<log::Member> stored = deps_.stores.logs->FindMember(number);
  if (!stored) {
    return false;
  }
  const Result<log::StoredReplica> log = deps_.stores.logs->FindReplica(number);
  const auto members = consensus::ConfState::Decode(stored->conf_state);
  // A group that fell asleep has applied its whole log. Otherwise the rest may change the members.
  if (!log || !members || stored->conf_state_lsn < log->last ||
      !members->Contains(stored->identity.replica) || members->voters.empty()) {
    return true;
  }
  // Without progress, no learner may vote, and a plan that needs one is not complete.
  return !PlanMembers({.partition = partition,
                       .leader = members->voters.front(),
                       .members = *members,
                       .last = log->last},
                      nodes)
              .complete;
}

// Looks at each closed replica once for each change of the nodes.
void Placement::OpenClosed(const NodesForReplicas& nodes) {
  std::string after;
  {
    const MutexLock lock(mutex_);
    if (nodes != opened_for_) {
      opened_for_ = nodes;
      opened_up_to_.clear();
      opened_all_ = false;
    }
    if (nodes.usable.size() + nodes.leaving.size() + nodes.drained.size() < 2 || opened_all_) {
      return;
    }
    after = opened_up_to_;
  }
  // Copying takes its time, and groups that are not complete stay open.
  const auto is_unfinished = [this](const std::shared_ptr<Partition>& partition) {
    return partition->transactions().status().leading && !IsComplete(partition->id());
  };
  if (std::ranges::count_if(deps_.registry.List(), is_unfinished) >= kOpenedMax) {
    return;
  }
  int opened = 0;
  for (const auto& [name, record] : deps_.catalog.List()) {
    if (name <= after || record.state != CatalogRecord::State::kReady ||
        deps_.registry.Find(record.partition) || !MayNeedChange(record.partition, nodes)) {
      continue;
    }
    deps_.repositories.Wake(record.partition);
    if (++opened == kOpenedMax) {
      const MutexLock lock(mutex_);
      opened_up_to_ = name;
      return;
    }
  }
  const MutexLock lock(mutex_);
  opened_all_ = true;
}

// An earlier command may have gone through another node. Without a majority the checks that follow say
// what is missing.
Result<NodeRecord> Placement::FindNode(NodeId node) const {
  static_cast<void>(internal::WaitUntilCurrent(deps_.meta, kCurrentTimeout));
  const NodeTable::Nodes nodes = deps_.nodes.List();
  const auto found = nodes.find(node);
  if (found == nodes.end() || found->second.state == NodeRecord::State::kRemoved) {
    return Error(Code::kNotFound, fmt::format("there is no node {}", node.value));
  }
  return found->second;
}

// Other nodes that can take replicas.
std::size_t Placement::CountFree(NodeId without) const {
  std::vector<NodeId> free = Nodes(Silent::kLeftOut).usable;
  std::erase(free, without);
  return free.size();
}

Status Placement::RemoveNode(NodeId node) {
  QUORATE_TRY(FindNode(node));
  if (CountFree(node) == 0) {
    return Error(Code::kInvalidArgument, "no other node would be left");
  }
  QUORATE_TRY(deps_.survey.CheckCanLose(node));
  const bool alive = IsAlive(node);
  if (alive) {
    QUORATE_TRY(CheckNoOtherIsAway(node));
  }
  QUORATE_TRY(deps_.nodes.SetState(
      node, alive ? NodeRecord::State::kLeaving : NodeRecord::State::kRemoved));
  deps_.env.logger.Info(alive ? "node leaves" : "node removed", {{"node", node.value}});
  return Ok();
}

// Its replicas would have no place, and the removal of the absent node would then leave one copy.
Status Placement::CheckNoOtherIsAway(NodeId leaving) const {
  if (CountFree(leaving) >= kVoters) {
    return Ok();
  }
  const std::vector<NodeId> voters = NodesOf(deps_.meta.members().voters);
  for (const auto& [node, record] : deps_.nodes.List()) {
    if (record.state != NodeRecord::State::kRemoved && !IsAlive(node) &&
        std::ranges::count(voters, node) > 0) {
      return Error(
          Code::kConflict,
          fmt::format(
              "node {} runs, and node {} cannot be reached, so too few copies would be left. "
              "Start or remove node {} first, or add a node",
              leaving.value, node.value, node.value));
    }
  }
  return Ok();
}

Status Placement::KeepNode(NodeId node) {
  if (QUORATE_TRY(FindNode(node)).state != NodeRecord::State::kLeaving) {
    return Error(Code::kConflict, fmt::format("node {} is not being removed", node.value));
  }
  const txn::TransactionManager::Members members = deps_.meta.members();
  if (std::ranges::count(NodesBut(NodeId{}, members.voters, members.learners), node) == 0) {
    return Error(Code::kConflict, fmt::format("it is too late: node {} has left the directory. It "
                                              "can join again with an empty data directory",
                                              node.value));
  }
  QUORATE_TRY(deps_.nodes.SetState(node, NodeRecord::State::kMember));
  deps_.env.logger.Info("node stays", {{"node", node.value}});
  return Ok();
}

Status Placement::Drain(NodeId node) {
  const NodeRecord record = QUORATE_TRY(FindNode(node));
  if (record.state == NodeRecord::State::kDrained) {
    return Ok();
  }
  if (record.state == NodeRecord::State::kLeaving) {
    return Error(Code::kConflict, fmt::format("node {} is being removed", node.value));
  }
  if (!IsAlive(node)) {
    return Error(Code::kConflict,
                 fmt::format("node {} cannot be reached. `quorate cluster replace {}` gives its "
                             "replicas to other nodes",
                             node.value, node.value));
  }
  if (CountFree(node) < 2) {  // Of two nodes only one decides.
    return Error(Code::kConflict,
                 fmt::format("without node {} fewer than two nodes could lead, and one alone is no "
                             "majority. Add a node, or end the drain of another one, first",
                             node.value));
  }
  QUORATE_TRY(deps_.survey.CheckCanLose(node));
  QUORATE_TRY(deps_.nodes.SetState(node, NodeRecord::State::kDrained));
  deps_.env.logger.Info("node drained", {{"node", node.value}});
  return Ok();
}

Status Placement::EndDrain(NodeId node) {
  if (QUORATE_TRY(FindNode(node)).state != NodeRecord::State::kDrained) {
    return Error(Code::kConflict, fmt::format("node {} is not drained", node.value));
  }
  QUORATE_TRY(deps_.nodes.SetState(node, NodeRecord::State::kMember));
  deps_.env.logger.Info("node no longer drained", {{"node", node.value}});
  return Ok();
}

Status Placement::Replace(NodeId node) {
  QUORATE_TRY(FindNode(node));
  if (IsAlive(node)) {
    return Error(Code::kConflict,
                 fmt::format("node {} runs. `quorate cluster drain {}` moves its replicas",
                             node.value, node.value));
  }
  if (const std::size_t free = CountFree(node); free < kVoters) {
    return Error(Code::kConflict,
                 fmt::format("no node is free to take the replicas of node {}: only {} others run, "
                             "and each has a replica of everything already. Add a node first",
                             node.value, free));
  }
  QUORATE_TRY(deps_.survey.CheckCanLose(node));
  QUORATE_TRY(deps_.nodes.SetState(node, NodeRecord::State::kReplaced));
  deps_.env.logger.Info("node replaced", {{"node", node.value}});
  return Ok();
}

Status Placement::OrderMove(PartitionId partition, const MemberMove& move) {
  if (partition == kMetaPartition) {
    return Error(Code::kInvalidArgument, "every node has a replica of partition 1, the directory");
  }
  QUORATE_TRY(FindNode(move.from));
  QUORATE_TRY(FindNode(move.to));
  Groups groups = deps_.survey.Ask();
  const auto group = groups.find(partition);
  if (group == groups.end()) {
    return deps_.catalog.FindName(partition)
               ? Error(Code::kUnavailable,
                       fmt::format("no replica of partition {} can be reached", partition.value))
               : Error(Code::kNotFound, fmt::format("there is no partition {}", partition.value));
  }
  deps_.survey.AddSizes(groups);
  QUORATE_TRY(CheckMove(group->second, move));
  QUORATE_TRY(CheckTarget(group->second, move.to));
  return deps_.orders.Order(partition, move);
}

Status Placement::CheckMove(const SurveyedGroup& group, const MemberMove& move) const {
  const auto votes = [&group](NodeId node) { return std::ranges::count(group.voters, node) > 0; };
  if (!votes(move.from)) {
    return Error(Code::kInvalidArgument, fmt::format("node {} has no replica of partition {}",
                                                     move.from.value, group.partition.value));
  }
  if (votes(move.to)) {
    return Error(Code::kConflict, fmt::format("node {} has a replica of partition {} already",
                                              move.to.value, group.partition.value));
  }
  const auto away = std::ranges::find_if(
      group.voters, [&](NodeId node) { return node != move.from && !IsAlive(node); });
  if (away != group.voters.end()) {
    return Error(Code::kConflict,
                 fmt::format("node {} has a replica of partition {} and cannot be reached. No "
                             "replica moves meanwhile, so that the others keep a majority",
                             away->value, group.partition.value));
  }
  return group.voters.size() >= kVoters
             ? Ok()
             : Status(Error(Code::kConflict,
                            fmt::format("partition {} has fewer than {} replicas that vote. The "
                                        "cluster adds them by itself once there are enough nodes",
                                        group.partition.value, kVoters)));
}

Status Placement::CheckTarget(const SurveyedGroup& group, NodeId to) const {
  if (!IsAlive(to)) {
    return Error(Code::kConflict, fmt::format("node {} cannot be reached", to.value));
  }
  if (std::ranges::count(Nodes(Silent::kLeftOut).usable, to) == 0) {
    return Error(Code::kConflict,
                 fmt::format("node {} takes no replicas: it is drained or being removed, or its "
                             "disk is almost full",
                             to.value));
  }
  const NodeRoomMap rooms = deps_.rooms.List();
  const auto room = rooms.find(to);
  if (room != rooms.end() && room->second.spare && *room->second.spare <= group.bytes) {
    return Error(
        Code::kConflict,
        fmt::format("partition {} has {} MiB, and node {} has room for {} MiB",
                    group.partition.value, group.bytes >> 20, to.value, *room->second.spare >> 20));
  }
  return Ok();
}

Result<NodeLoad> Placement::DescribeLoad(NodeId node) const {
  QUORATE_TRY(FindNode(node));
  NodeLoad load{.replicas_can_move = CountFree(node) >= kVoters};
  Groups groups = deps_.survey.Ask();
  deps_.survey.AddSizes(groups);
  for (const auto& [partition, group] : groups) {
    const bool has_replica = partition != kMetaPartition && group.HasMember(node);
    load.replicas += has_replica ? 1 : 0;
    load.bytes += has_replica ? group.bytes : 0;
    load.leads += group.leader == node ? 1 : 0;
  }
  return load;
}

// Nodes that were replaced while they were away, and run again.
void Placement::TakeBack() {
  if (!deps_.meta.status().leading) {
    return;
  }
  for (const auto& [node, record] : deps_.nodes.List()) {
    if (record.state == NodeRecord::State::kReplaced && IsAlive(node)) {
      static_cast<void>(deps_.nodes.SetState(node, NodeRecord::State::kMember));
    }
  }
}

// True also if this node cannot tell.
bool Placement::HasMemberOfMeta(NodeId node) const {
  const std::shared_ptr<Partition> meta = deps_.registry.Find(kMetaPartition);
  const Partition::Group group = meta == nullptr ? Partition::Group() : meta->DescribeGroup();
  return !group.leading || !group.settled ||
         std::ranges::count(group.members.voters, node, NodeOf) > 0 ||
         std::ranges::count(group.members.learners, node, NodeOf) > 0;
}

void Placement::FinishLeaving(const NodesForReplicas& nodes) {
  if (!deps_.meta.status().leading) {
    return;
  }
  // One that ended before it had handed everything over is removed like one that cannot be reached.
  const NodeTable::Nodes known = deps_.nodes.List();
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    const auto node = known.find(peer.node);
    if (node != known.end() && node->second.state == NodeRecord::State::kLeaving &&
        !IsAlive(peer.node) && peer.silent_for > kGivenUpAfter) {
      if (const Status removed = RemoveNode(peer.node); !removed) {
        deps_.env.logger.Warn("node not removed yet",
                              {{"node", peer.node.value}, {"reason", removed.error().message()}});
      }
    }
  }
  std::set<NodeId> emptied;
  for (const NodeId node : nodes.leaving) {
    if (!IsEmpty(node)) {
      continue;
    }
    emptied.insert(node);
    // The leader writes nothing to a removed member, which may therefore never get the entry of its removal.
    if (!HasMemberOfMeta(node) && internal::WaitForCall(deps_.links, node, peer::Channel::kCalls,
                                                        internal::kRemoved, "", kCountTimeout)) {
      const Status removed = deps_.nodes.SetState(node, NodeRecord::State::kRemoved);
      deps_.env.logger.Info("node removed", {{"node", node.value}, {"noted", removed.has_value()}});
    }
  }
  const MutexLock lock(mutex_);
  emptied_ = std::move(emptied);
}

// Whether the node has no replica of a repository.
bool Placement::IsEmpty(NodeId node) const {
  if (node == self()) {
    return CountReplicas(/*with_meta=*/false) == 0;
  }
  const Result<std::string> replicas =
      internal::WaitForCall(deps_.links, node, peer::Channel::kCalls, internal::kCountReplicas,
                            std::string(internal::kOfRepositories), kCountTimeout);
  if (!replicas || *replicas == "0" || HasMemberOfMeta(node)) {
    return replicas && *replicas == "0";
  }
  // Without the directory it may count replicas of deleted repositories.
  return std::ranges::none_of(deps_.survey.Ask(), [&](const auto& group) {
    return group.second.HasMember(node) && deps_.catalog.FindName(group.first);
  });
}

std::size_t Placement::CountReplicas(bool with_meta) const {
  std::size_t count = 0;
  for (const auto& [name, record] : deps_.catalog.List()) {
    const auto partition = deps_.registry.Find(record.partition);
    count +=
        partition != nullptr
            ? IsMember(*partition)
            : deps_.stores.logs->FindMember(deps_.records.StoredAs(record.partition)).has_value();
  }
  const auto meta = deps_.registry.Find(kMetaPartition);
  return count + (with_meta && meta != nullptr && IsMember(*meta) ? 1 : 0);
}

void Placement::FollowNodes() {
  // A node that is away for a moment wakes nothing.
  OpenClosed(Nodes(Silent::kUsable));
  FinishLeaving(Nodes(Silent::kLeftOut));
  TakeBack();
}

void Placement::Register(RpcServer& rpc) {
  rpc.HandleFields<internal::DropReplicaRequest>(internal::kReplicaIsGone, Pool::kRemote,
                                                 [this](const auto& gone, NodeId from) {
                                                   if (NodeOf(gone.replica) == from) {
                                                     ReplaceDeleted(gone.partition, gone.replica);
                                                   }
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
  rpc.Handle({internal::kCountReplicas}, Pool::kRemote, [this](const Call& call) {
    return std::to_string(CountReplicas(/*with_meta=*/call.request != internal::kOfRepositories));
  });
}

}  // namespace quorate::cluster
