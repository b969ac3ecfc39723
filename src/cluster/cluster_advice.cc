#include "cluster/cluster_advice.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "cluster/placement/takeover.h"

namespace quorate::cluster {
namespace {

constexpr std::uint64_t kSpareBytesLow = 1 << 30;

// "node 2", "nodes 2 and 3", "nodes 2, 3 and 4". `unlisted` more belong to them.
template <class Id>
std::string Name(std::string_view one, std::string_view several, const std::vector<Id>& ids,
                 std::size_t unlisted = 0) {
  constexpr std::size_t kNamed = 5;
  const std::size_t all = ids.size() + unlisted;
  const std::size_t named = std::min(ids.size(), kNamed);
  std::string text(all == 1 ? one : several);
  for (std::size_t i = 0; i < named; ++i) {
    text += i == 0 ? " " : (i + 1 == all ? " and " : ", ");
    text += std::to_string(ids[i].value);
  }
  return all > named ? text + fmt::format(" and {} more", all - named) : text;
}

std::string Nodes(const std::vector<NodeId>& ids) {
  return Name("node", "nodes", ids);
}

// Another node reaches it, if this one does not.
bool Runs(const ClusterDescription& cluster, const NodeDescription& node) {
  return node.alive || std::ranges::any_of(cluster.nodes, [&node](const NodeDescription& other) {
           return other.unreachable && !(other.read_replica && node.read_replica) &&
                  std::ranges::count(*other.unreachable, node.id) == 0;
         });
}

void AdviseOnCutLinks(const ClusterDescription& cluster, std::vector<std::string>& advice) {
  for (const NodeDescription& node : cluster.nodes) {
    std::vector<NodeId> cut = node.unreachable.value_or(std::vector<NodeId>());
    std::erase_if(cut, [&cluster](NodeId id) {
      const NodeDescription* const other = FindNode(cluster, id);
      return other == nullptr || !Runs(cluster, *other);
    });
    if (!cut.empty()) {
      advice.push_back(fmt::format(
          "Node {} does not reach {}, although other nodes do: repair the network between them.",
          node.id.value, Nodes(cut)));
    }
  }
}

void AdviseOnLinksOf(const ClusterDescription& cluster, const NodeDescription& node,
                     std::vector<std::string>& advice) {
  std::vector<NodeId> losing;
  std::map<std::pair<std::string, std::string>, std::vector<NodeId>> blocked;
  for (const NodeDescription& other : cluster.nodes) {
    const auto link = std::ranges::find(other.links, node.id, &LinkDescription::node);
    if (link == other.links.end()) {
      continue;
    }
    if (link->flapping) {
      losing.push_back(other.id);
    }
    for (const PortDescription& port : link->ports) {
      if (!port.reachable) {
        blocked[{port.protocol, port.address}].push_back(other.id);
      }
    }
  }
  if (!losing.empty()) {
    advice.push_back(fmt::format(
        "Node {} keeps losing contact with {}: check the network, and whether its machine pauses.",
        node.id.value, Nodes(losing)));
  }
  for (const auto& [port, from] : blocked) {
    advice.push_back(fmt::format(
        "The {} port {} of node {} cannot be reached from {}, so forwarded requests fail: open "
        "the firewall, or set {} there.",
        port.first, port.second, node.id.value, Nodes(from),
        port.first == "HTTP" ? "server.advertise_http" : "gitlab.advertise"));
  }
}

// A node that a recovery has excluded sees a lost majority too. A second recovery would create a rival cluster.
void AdviseOnForeignNodes(const ClusterDescription& cluster, std::vector<std::string>& advice) {
  std::vector<NodeId> foreign;
  for (const NodeDescription& node : cluster.nodes) {
    if (node.foreign) {
      foreign.push_back(node.id);
    }
  }
  if (!foreign.empty()) {
    advice.push_back(fmt::format(
        "Another cluster answers in place of {}. If `quorate recover` has excluded this node, stop "
        "it and let it join with an empty data directory. Otherwise check --data and --join there.",
        Nodes(foreign)));
  }
}

// Returns the running node that has the name of `node`, or null.
const NodeDescription* FindSuccessor(const ClusterDescription& cluster,
                                     const NodeDescription& node) {
  const auto successor = std::ranges::find_if(cluster.nodes, [&node](const NodeDescription& one) {
    return one.alive && !one.read_replica && one.peer_address == node.peer_address;
  });
  return successor != cluster.nodes.end() && IsNameOfNode(node.peer_address) ? &*successor
                                                                             : nullptr;
}

// Starting a former id stops its successor, and a repository may have votes on several successors.
void AdviseOnTakeovers(const ClusterDescription& cluster, const std::vector<NodeId>& formers,
                       std::vector<std::string>& advice) {
  for (const NodeId id : formers) {
    const NodeDescription& successor = *FindSuccessor(cluster, *FindNode(cluster, id));
    advice.push_back(fmt::format(
        "Node {0} is not reachable, and node {1} runs under its name {2}. If node {0} stays "
        "listed, "
        "start its data directory under another name or in place of that of node {1}, or give it "
        "up with `quorate cluster remove-node {0}`.",
        id.value, successor.id.value, successor.peer_address));
  }
  if (formers.size() > 1) {
    advice.emplace_back(
        "Return one volume at a time, and read the status again before the next. Keep the volume "
        "that you take out until its node is no longer listed.");
  }
}

void AdviseOnLostNodes(const ClusterDescription& cluster, std::vector<std::string>& advice) {
  std::vector<NodeId> away;
  std::vector<NodeId> formers;
  for (const NodeDescription& node : cluster.nodes) {
    if (!node.alive && !node.read_replica) {
      (FindSuccessor(cluster, node) != nullptr ? formers : away).push_back(node.id);
    }
  }
  std::vector<PartitionId> stopped;
  std::size_t unlisted = 0;
  for (const PartitionDescription& partition : cluster.partitions) {
    if (!partition.available && !partition.voters.empty()) {
      stopped.push_back(partition.id);
      unlisted += partition.count - 1;
    }
  }
  if (!stopped.empty()) {
    advice.push_back(fmt::format(
        "Most replicas of {} are not reachable from here, so nothing is accepted there: {}, or "
        "repair the network. `quorate recover` is for nodes that are lost for good.",
        Name("partition", "partitions", stopped, unlisted),
        away.empty() && !formers.empty() ? "return one former volume"
                                         : fmt::format("start {} again", Nodes(away))));
  }
  std::erase_if(away, [&cluster](NodeId id) { return Runs(cluster, *FindNode(cluster, id)); });
  if (stopped.empty() && !away.empty()) {
    advice.push_back(fmt::format(
        "Not reachable: {}. Start {} again, or remove {} with `quorate cluster remove-node` if the "
        "disk is lost.",
        Nodes(away), away.size() == 1 ? "it" : "them", away.size() == 1 ? "it" : "each"));
  }
  AdviseOnTakeovers(cluster, formers, advice);
}

void AdviseOnFindings(NodeId node, const ReplicaFindings& findings,
                      std::vector<std::string>& advice) {
  if (!findings.kept.empty()) {
    advice.push_back(
        fmt::format("Node {} keeps a former replica of {} with pushes that the repository lacks. "
                    "Its log names them: push them again "
                    "if they are needed, and then run `quorate cluster discard {}`.",
                    node.value, Name("partition", "partitions", findings.kept), node.value));
  }
  if (!findings.disputed.empty()) {
    advice.push_back(fmt::format(
        "Node {0} planned to prune data of {1} that a second check found in use, so nothing was "
        "removed. Run `quorate repo fsck NAME`, and then `quorate repo gc NAME` on node {0}.",
        node.value, Name("partition", "partitions", findings.disputed)));
  }
  std::vector<PartitionId> damaged = findings.damaged;
  if (std::erase(damaged, kMetaPartition) > 0) {
    advice.push_back(fmt::format(
        "Node {} cannot read a part of its data directory. Stop it, check its disk, run "
        "`quorate repair DATA` there, and start it again.",
        node.value));
  }
  if (!damaged.empty()) {
    advice.push_back(fmt::format(
        "Node {} has damaged objects in {}, and has not copied them from an intact "
        "replica yet. Start any node that is away, and run `quorate repo fsck NAME`. If "
        "most nodes are lost for good, `quorate recover` continues from an intact "
        "replica. If there is none, restore the repository from a backup, or save "
        "what can be read with `quorate export`.",
        node.value, Name("partition", "partitions", damaged)));
  }
}

void AdviseOnNode(const NodeDescription& node, bool has_others, std::vector<std::string>& advice) {
  if (!node.unanswered.empty()) {
    advice.push_back(fmt::format(
        "Node {} is connected, but has not reported on: {}. This status may lack faults there. If "
        "that lasts, check the node's load, disks and log.",
        node.id.value, fmt::join(node.unanswered, ", ")));
  }
  for (const std::string& problem : node.problems) {
    advice.push_back(fmt::format("Node {} {}: {}.", node.id.value,
                                 node.read_replica ? "has a problem" : "does not lead", problem));
  }
  for (const Handicap& handicap : node.handicaps) {
    if (handicap.kind == Handicap::kSlow) {  // Distance needs no action.
      advice.push_back(
          fmt::format("Check the disks of node {}: {}.", node.id.value, handicap.what));
    }
  }
  const ProcessDescription process = node.process.value_or(ProcessDescription());
  for (const std::vector<std::string>* sentences : {&process.troubles, &process.warnings}) {
    for (const std::string& sentence : *sentences) {
      advice.push_back(fmt::format("Node {} {}.", node.id.value, sentence));
    }
  }
  if (!node.fenced.empty()) {
    advice.push_back(
        fmt::format("Node {} does not serve its data of {}, which is damaged or not readable: the "
                    "log of the node has the reason.",
                    node.id.value, Name("partition", "partitions", node.fenced)));
  }
  if (has_others && std::ranges::count(node.fenced, kMetaPartition) > 0) {
    advice.push_back(
        fmt::format("Node {0} cannot repair its replica of the catalog automatically. Stop it, "
                    "keep its data, run `quorate "
                    "cluster remove-node {0}`, and let it join with an empty data directory.",
                    node.id.value));
  }
  if (node.findings) {
    AdviseOnFindings(node.id, *node.findings, advice);
  }
  if (node.spare_bytes && *node.spare_bytes == 0) {
    advice.push_back(
        fmt::format("Node {} refuses pushes because its disk is almost full: free space there.",
                    node.id.value));
  } else if (node.spare_bytes && *node.spare_bytes < kSpareBytesLow) {
    advice.push_back(
        fmt::format("Node {} will refuse pushes after another {} MiB: free space on its disk.",
                    node.id.value, *node.spare_bytes >> 20));
  }
  if (has_others && !node.read_replica && node.joins && !*node.joins) {
    advice.push_back(fmt::format(
        "Node {} runs without --join: add it to the command line with the address of another "
        "node. If the disk were lost, the node would found a second cluster.",
        node.id.value));
  }
}

void AdviseOnFullDisks(const ClusterDescription& cluster, std::vector<std::string>& advice) {
  const auto is_full = [](const NodeDescription& node) {
    return node.spare_bytes == 0U && !node.read_replica;
  };
  if (std::ranges::none_of(cluster.nodes, is_full)) {
    return;
  }
  const std::size_t nodes = CountNodesThatMayVote(cluster.nodes);
  advice.push_back(fmt::format(
      "To get space, delete a branch and run `quorate repo gc NAME --prune now`, {}{}delete a "
      "repository, or enlarge the disk. If forks have the branch too, prune it in each with "
      "`--unshare`.",
      nodes >= cluster.replicas ? "add a node, " : "",
      cluster.replicas > kDefaultReplicas ? "run `quorate cluster replicas 3`, " : ""));
}

void AdviseOnLayout(const ClusterDescription& cluster, std::vector<std::string>& advice) {
  for (const NodeDescription& node : cluster.nodes) {
    if (node.read_replica && !Runs(cluster, node)) {
      advice.push_back(
          fmt::format("Node {0}, a read replica, is not reachable. No push waits for it. Start it "
                      "again, or run `quorate cluster remove-node {0}`.",
                      node.id.value));
    }
  }
  const auto is_outside = [](const NodeDescription& node) {
    return node.outside_leader_zones || node.read_replica;
  };
  if (!cluster.nodes.empty() && std::ranges::all_of(cluster.nodes, is_outside)) {
    advice.emplace_back(
        "No node that may lead is in cluster.leader_zones, so all zones lead: correct that key, or "
        "the nodes' --zone.");
  }
  const std::size_t nodes = CountNodesThatMayVote(cluster.nodes);
  if (cluster.replicas > std::max(nodes, kDefaultReplicas)) {
    advice.push_back(
        fmt::format("{0} replicas need {0} nodes that can vote, and the cluster has {1}: add "
                    "nodes, or run `quorate cluster replicas {2}`.",
                    cluster.replicas, nodes, kDefaultReplicas));
  }
  if (nodes == 2) {
    advice.emplace_back(
        "Two nodes tolerate no failure, because the second has a copy without a vote: add a third "
        "node, and any one of them may fail.");
  }
}

}  // namespace

std::vector<std::string> Advise(const ClusterDescription& cluster) {
  std::vector<std::string> advice;
  AdviseOnForeignNodes(cluster, advice);
  AdviseOnLostNodes(cluster, advice);
  AdviseOnCutLinks(cluster, advice);
  for (const NodeDescription& node : cluster.nodes) {
    AdviseOnLinksOf(cluster, node, advice);
    AdviseOnNode(node, cluster.nodes.size() > 1, advice);
  }
  AdviseOnFullDisks(cluster, advice);
  constexpr std::size_t kNamed = 5;
  const auto& failing = cluster.archive ? cluster.archive->failing : ArchiveDescription().failing;
  for (std::size_t i = 0; i < std::min(failing.size(), kNamed); ++i) {
    advice.push_back(fmt::format("Not archived: {} ({}).", failing[i].first, failing[i].second));
  }
  if (failing.size() > kNamed) {
    advice.push_back(fmt::format("{} more are not archived.", failing.size() - kNamed));
  }
  if (cluster.archive && !cluster.without_archive.empty()) {
    std::vector<std::uint64_t> nodes;
    for (const NodeId node : cluster.without_archive) {
      nodes.push_back(node.value);
    }
    advice.push_back(fmt::format(
        "Pushes to repositories that node {} leads are not archived: give every node the same "
        "[backup] section, and start it again.",
        fmt::join(nodes, " or ")));
  }
  AdviseOnLayout(cluster, advice);
  return advice;
}

}  // namespace quorate::cluster
