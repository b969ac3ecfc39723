#include "cluster/placement/node_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <set>
#include <string>
#include <utility>

#include "cluster/common/replica_ids.h"
#include "cluster/placement/node_loads.h"
#include "cluster/placement/room_forecast.h"
#include "cluster/rpc/wait_until_current.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kCurrentTimeout(2);
constexpr std::size_t kRelativesSurveyedMax = 500;

}  // namespace

// An earlier command may have gone through another node. Without a majority the checks that follow say
// what is missing.
Result<NodeRecord> NodeCommands::FindNode(NodeId node) const {
  static_cast<void>(internal::WaitUntilCurrent(deps_.meta, kCurrentTimeout));
  const NodeTable::Nodes nodes = deps_.nodes.List();
  if (nodes.empty() && node == deps_.roles.self()) {
    return NodeRecord();  // A node that has always been alone lists nobody.
  }
  const auto found = nodes.find(node);
  if (found == nodes.end() || found->second.state == NodeRecord::State::kRemoved) {
    return Error(Code::kNotFound, fmt::format("there is no node {}", node.value));
  }
  return found->second;
}

Result<NodeRecord> NodeCommands::FindFullNode(NodeId node) const {
  NodeRecord record = QUORATE_TRY(FindNode(node));
  if (record.is_read_replica()) {
    return Error(Code::kInvalidArgument,
                 fmt::format("node {} is a read replica: it has no vote and may be stopped at any "
                             "time. Its cluster.hold decides which repositories it has",
                             node.value));
  }
  return record;
}

Status NodeCommands::RemoveNode(NodeId node) {
  const NodeRecord record = QUORATE_TRY(FindNode(node));
  if (deps_.roles.CountFree(node) == 0) {
    return Error(Code::kInvalidArgument, "no other node would be left");
  }
  QUORATE_TRY(deps_.survey.CheckCanLose(node));
  const bool alive = deps_.roles.IsAlive(node);
  if (alive && !record.is_read_replica()) {
    QUORATE_TRY(CheckNoOtherIsAway(node));
  }
  QUORATE_TRY(deps_.nodes.SetState(
      node, alive ? NodeRecord::State::kLeaving : NodeRecord::State::kRemoved));
  deps_.env.logger.Info(alive ? "node leaves" : "node removed", {{"node", node.value}});
  return Ok();
}

// Its replicas would have no place, and the removal of the absent node would then leave too few copies.
Status NodeCommands::CheckNoOtherIsAway(NodeId leaving) const {
  if (deps_.roles.CountFree(leaving) >= deps_.nodes.replicas()) {
    return Ok();
  }
  const std::vector<NodeId> voters = NodesOf(deps_.meta.members().voters);
  for (const auto& [node, record] : deps_.nodes.List()) {
    if (record.state != NodeRecord::State::kRemoved && !deps_.roles.IsAlive(node) &&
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

Status NodeCommands::KeepNode(NodeId node) {
  if (QUORATE_TRY(FindNode(node)).state != NodeRecord::State::kLeaving) {
    return Error(Code::kConflict, fmt::format("node {} is not being removed", node.value));
  }
  const txn::TransactionManager::Members members = deps_.meta.members();
  if (std::ranges::count(NodesBut(NodeId{}, members.voters, members.learners), node) == 0) {
    return Error(Code::kConflict, fmt::format("it is too late: node {} has left the catalog. It "
                                              "can join again with an empty data directory",
                                              node.value));
  }
  QUORATE_TRY(deps_.nodes.SetState(node, NodeRecord::State::kMember));
  deps_.env.logger.Info("node stays", {{"node", node.value}});
  return Ok();
}

std::string NodeCommands::AdviseMoreNodes() const {
  for (const auto& [node, record] : deps_.nodes.List()) {
    if (record.state == NodeRecord::State::kMember && !record.is_read_replica() &&
        !deps_.roles.IsAlive(node)) {
      return fmt::format("Node {} cannot be reached: start it, or add a node, first", node.value);
    }
  }
  return "Add a node, or end the drain of another one, first";
}

Status NodeCommands::Drain(NodeId node) {
  const NodeRecord record = QUORATE_TRY(FindFullNode(node));
  if (record.state == NodeRecord::State::kDrained) {
    return Ok();
  }
  if (record.state == NodeRecord::State::kLeaving) {
    return Error(Code::kConflict, fmt::format("node {} is being removed", node.value));
  }
  if (!deps_.roles.IsAlive(node)) {
    return Error(Code::kConflict,
                 fmt::format("node {} cannot be reached. `quorate cluster replace {}` gives its "
                             "replicas to other nodes",
                             node.value, node.value));
  }
  if (deps_.roles.CountFree(node) < 2) {  // Of two nodes only one decides.
    return Error(Code::kConflict,
                 fmt::format("without node {} fewer than two nodes could lead, and one alone is no "
                             "majority. {}",
                             node.value, AdviseMoreNodes()));
  }
  QUORATE_TRY(deps_.survey.CheckCanLose(node));
  QUORATE_TRY(deps_.nodes.SetState(node, NodeRecord::State::kDrained));
  deps_.env.logger.Info("node drained", {{"node", node.value}});
  return Ok();
}

Status NodeCommands::EndDrain(NodeId node) {
  if (QUORATE_TRY(FindNode(node)).state != NodeRecord::State::kDrained) {
    return Error(Code::kConflict, fmt::format("node {} is not drained", node.value));
  }
  QUORATE_TRY(deps_.nodes.SetState(node, NodeRecord::State::kMember));
  deps_.env.logger.Info("node no longer drained", {{"node", node.value}});
  return Ok();
}

Status NodeCommands::Replace(NodeId node) {
  QUORATE_TRY(FindFullNode(node));
  if (deps_.roles.IsAlive(node)) {
    return Error(Code::kConflict,
                 fmt::format("node {} runs. `quorate cluster drain {}` moves its replicas",
                             node.value, node.value));
  }
  if (const std::size_t free = deps_.roles.CountFree(node);
      free < deps_.nodes.replicas() && !CanReplaceSome(node)) {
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

// A group can use a single free node if it has a full voter, or has lost two of five.
bool NodeCommands::CanReplaceSome(NodeId node) const {
  const NodesForReplicas nodes = deps_.roles.Sort(NodeRoles::Silent::kLeftOut);
  return std::ranges::any_of(deps_.survey.Ask(), [&](const auto& one) {
    const SurveyedGroup& group = one.second;
    const auto is_member = [&group](NodeId other) { return group.HasMember(other); };
    return (group.voters.size() >= kReplicasMax || std::ranges::any_of(nodes.full, is_member)) &&
           group.HasMember(node) && !std::ranges::all_of(nodes.usable, is_member);
  });
}

Status NodeCommands::SetReplicas(std::size_t replicas) {
  if (replicas > kDefaultReplicas) {
    QUORATE_TRY(internal::WaitUntilCurrent(deps_.meta, kCurrentTimeout));
    QUORATE_TRY(replicas == deps_.nodes.replicas() ? Ok() : CheckEnoughCanVote(replicas));
  }
  QUORATE_TRY(deps_.nodes.SetReplicas(replicas));
  deps_.env.logger.Info("number of replicas set", {{"replicas", std::uint64_t{replicas}}});
  return Ok();
}

Status NodeCommands::CheckEnoughCanVote(std::size_t replicas) const {
  std::size_t voters = 0;
  std::string reasons;
  for (const auto& [node, record] : deps_.nodes.List()) {
    if (record.state == NodeRecord::State::kRemoved) {
      continue;
    }
    if (record.is_read_replica()) {
      reasons += fmt::format("; node {} is a read replica", node.value);
    } else if (record.state == NodeRecord::State::kLeaving) {
      reasons += fmt::format("; node {} is being removed", node.value);
    } else if (!deps_.roles.IsAlive(node)) {
      reasons += fmt::format("; node {} cannot be reached", node.value);
    } else {
      ++voters;
    }
  }
  if (voters >= replicas) {
    return Ok();
  }
  // A node that has always been alone lists no node.
  return Error(Code::kConflict, fmt::format("{0} replicas need {0} nodes that can vote, and the "
                                            "cluster has {1}{2}. Add or start nodes first",
                                            replicas, std::max<std::size_t>(voters, 1), reasons));
}

Status NodeCommands::OrderMove(PartitionId partition, const MemberMove& move) {
  if (partition == kMetaPartition) {
    return Error(Code::kInvalidArgument, "every node has a replica of partition 1, the catalog");
  }
  QUORATE_TRY(FindFullNode(move.from));
  QUORATE_TRY(FindFullNode(move.to));
  const std::vector<PartitionId> relatives =
      deps_.catalog.ListFamily(partition, kRelativesSurveyedMax);
  std::set<PartitionId> family(relatives.begin(), relatives.end());
  family.insert(partition);
  const Groups groups = deps_.survey.AskAbout(family);
  const auto group = groups.find(partition);
  if (group == groups.end()) {
    return deps_.catalog.FindName(partition)
               ? Error(Code::kUnavailable,
                       fmt::format("no replica of partition {} can be reached", partition.value))
               : Error(Code::kNotFound, fmt::format("there is no partition {}", partition.value));
  }
  QUORATE_TRY(CheckMove(group->second, move));
  QUORATE_TRY(
      CheckTarget(partition, NodeLoads(groups).Costs(Cargo(group->second), move.to), move.to));
  return deps_.orders.Order(partition, move);
}

Status NodeCommands::CheckMove(const SurveyedGroup& group, const MemberMove& move) const {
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
      group.voters, [&](NodeId node) { return node != move.from && !deps_.roles.IsAlive(node); });
  if (away != group.voters.end()) {
    return Error(Code::kConflict,
                 fmt::format("node {} has a replica of partition {} and cannot be reached. No "
                             "replica moves meanwhile, so that the others keep a majority",
                             away->value, group.partition.value));
  }
  return group.voters.size() >= deps_.nodes.replicas()
             ? Ok()
             : Status(Error(Code::kConflict,
                            fmt::format("partition {} has fewer than {} replicas that vote. The "
                                        "cluster adds them by itself once there are enough nodes",
                                        group.partition.value, deps_.nodes.replicas())));
}

Status NodeCommands::CheckTarget(PartitionId partition, std::uint64_t bytes, NodeId to) const {
  if (!deps_.roles.IsAlive(to)) {
    return Error(Code::kConflict, fmt::format("node {} cannot be reached", to.value));
  }
  const NodesForReplicas nodes = deps_.roles.Sort(NodeRoles::Silent::kLeftOut);
  if (const auto formers = nodes.namesakes.find(to); formers != nodes.namesakes.end()) {
    return Error(Code::kConflict,
                 fmt::format("node {0} has the name of node {1}, and takes only its replicas until "
                             "node {1} is removed or has another name",
                             to.value, formers->second.front().value));
  }
  if (std::ranges::count(nodes.usable, to) == 0) {
    return Error(Code::kConflict,
                 fmt::format("node {} takes no replicas: it is drained or being removed, or its "
                             "disk is almost full",
                             to.value));
  }
  const NodeSpaceMap rooms = deps_.capacity.List();
  const auto space = rooms.find(to);
  if (space != rooms.end() && space->second.spare && *space->second.spare <= bytes) {
    return Error(Code::kConflict,
                 fmt::format("partition {} has {} MiB, and node {} has {} MiB free",
                             partition.value, bytes >> 20, to.value, *space->second.spare >> 20));
  }
  return Ok();
}

Result<NodeLoad> NodeCommands::DescribeLoad(NodeId node) const {
  QUORATE_TRY(FindNode(node));
  NodeLoad load{.replicas_can_move = deps_.roles.CountFree(node) >= deps_.nodes.replicas()};
  const Groups groups = deps_.survey.Ask();
  for (const auto& [partition, group] : groups) {
    const bool has_replica = partition != kMetaPartition && group.HasMember(node);
    load.replicas += has_replica ? 1 : 0;
    load.bytes += has_replica ? group.bytes : 0;
    load.leads += group.leader == node ? 1 : 0;
  }
  load.shared_bytes = load.bytes - NodeLoads(groups).Of(node).bytes;
  return load;
}

Result<RoomForecast> NodeCommands::ForecastRoom(NodeId without, std::size_t replicas) const {
  if (without != NodeId{}) {
    QUORATE_TRY(FindNode(without));
  }
  QUORATE_TRY(replicas > deps_.nodes.replicas() ? CheckEnoughCanVote(replicas) : Ok());
  replicas = replicas == 0 ? deps_.nodes.replicas() : replicas;
  NodesForReplicas nodes = deps_.roles.Sort(NodeRoles::Silent::kUsable);
  std::vector<NodeId> leaving = {without};
  std::ranges::copy(nodes.leaving, std::back_inserter(leaving));
  std::ranges::copy(nodes.gone, std::back_inserter(leaving));
  std::ranges::transform(nodes.read_replicas, std::back_inserter(leaving), &ReadReplica::node);
  std::erase(nodes.usable, without);
  std::ranges::remove_copy(
      nodes.drained, std::back_inserter(nodes.usable.size() < replicas ? nodes.usable : leaving),
      without);

  const std::size_t repositories = deps_.catalog.size();
  const std::size_t unfinished = deps_.catalog.ListUnfinished().size();
  Groups groups = deps_.survey.Ask();
  for (auto& [partition, group] : groups) {
    std::erase(group.learners, group.too_large_for);
  }
  deps_.capacity.Refresh();
  NodeSpaceMap rooms = deps_.capacity.List();
  NodeSpaceMap targets;
  std::vector<NodeId> unknown;
  for (const NodeId node : nodes.usable) {
    if (!rooms.contains(node) || !deps_.roles.IsAlive(node)) {
      unknown.push_back(node);
    }
    targets.emplace(node, rooms[node]);
  }
  RoomForecast forecast = cluster::ForecastRoom(groups, targets, leaving, replicas);
  forecast.unknown_nodes = std::move(unknown);
  const std::size_t surveyed = groups.size() - groups.count(kMetaPartition);
  forecast.unknown_repositories = repositories - std::min(repositories, surveyed + unfinished);
  return forecast;
}

}  // namespace quorate::cluster
