#include "health/checks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/placement/takeover.h"
#include "cluster/status_summary.h"

namespace quorate::health {
namespace {

using cluster::ClusterDescription;
using cluster::Condition;
using cluster::Conditions;
using cluster::kDefaultReplicas;
using cluster::NodeDescription;
using cluster::PartitionDescription;
using cluster::ReplicaFindings;
using enum cluster::Severity;

constexpr std::uint64_t kSpareBytesLow = 1 << 30;
constexpr std::size_t kNamedMax = 5;
constexpr const char* kSilent = "does not answer";
constexpr const char* kStartAgain = "Start it again, or repair the network.";

// Returns "node 2", "nodes 2 and 3" or "nodes 2, 3 and 4". `unlisted` more belong to them.
template <class Id>
std::string NameIds(std::string_view noun, const std::vector<Id>& ids, std::size_t unlisted = 0) {
  const std::size_t all = ids.size() + unlisted;
  const std::size_t named = std::min(ids.size(), kNamedMax);
  std::string text = fmt::format("{}{}", noun, all == 1 ? "" : "s");
  for (std::size_t i = 0; i < named; ++i) {
    text += i == 0 ? " " : (i + 1 == all ? " and " : ", ");
    text += std::to_string(ids[i].value);
  }
  return all > named ? text + fmt::format(" and {} more", all - named) : text;
}

template <class Id>
std::string JoinIds(const std::vector<Id>& ids, std::string_view separator) {
  std::vector<std::uint64_t> values(ids.size());
  std::ranges::transform(ids, values.begin(), &Id::value);
  return fmt::format("{}", fmt::join(values, separator));
}

std::vector<NodeId> ListNodes(const ClusterDescription& cluster, const auto& matches) {
  std::vector<NodeId> ids;
  for (const NodeDescription& node : cluster.nodes) {
    if (matches(node)) {
      ids.push_back(node.id);
    }
  }
  return ids;
}

// Returns whether any node reaches `node`.
bool Runs(const ClusterDescription& cluster, const NodeDescription& node) {
  return node.alive || std::ranges::any_of(cluster.nodes, [&node](const NodeDescription& other) {
           return other.unreachable && !(other.read_replica && node.read_replica) &&
                  std::ranges::count(*other.unreachable, node.id) == 0;
         });
}

// Returns the running node that has the name of `node`, or null.
const NodeDescription* FindSuccessor(const ClusterDescription& cluster,
                                     const NodeDescription& node) {
  const auto found = std::ranges::find_if(cluster.nodes, [&node](const NodeDescription& one) {
    return one.alive && !one.read_replica && one.peer_address == node.peer_address;
  });
  return found != cluster.nodes.end() && cluster::IsNameOfNode(node.peer_address) ? &*found
                                                                                  : nullptr;
}

// Lists the unreachable nodes that may vote, either those whose name another node has taken or the others.
std::vector<NodeId> ListLost(const ClusterDescription& cluster, bool has_successor) {
  return ListNodes(cluster, [&](const NodeDescription& node) {
    return !node.alive && !node.read_replica &&
           (FindSuccessor(cluster, node) != nullptr) == has_successor;
  });
}

// A check raises a condition, and then calls Advise() unless the condition came with its remedy.
class Found {
 public:
  void Raise(std::string subject, Condition condition) {
    condition.subject = std::move(subject);
    conditions_.push_back(std::move(condition));
  }
  // Puts the node's name before the text.
  void Raise(const NodeDescription& node, Condition condition, std::string_view gap = " ") {
    condition.text = fmt::format("node {}{}{}", LabelOf(node), gap, condition.text);
    Raise(SubjectOf(node.id), std::move(condition));
  }
  // A bad link to a node that does not answer counts as that node's fault.
  void Raise(const NodeDescription& from, const NodeDescription& to, Condition condition) {
    Raise(from, std::move(condition));
    conditions_.back().subject = SubjectOf(Answers(to) ? from.id : to.id);
  }
  // Adds a sentence to the advice of the last condition. The advice becomes its remedy.
  template <class... Arguments>
  void Advise(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    Condition& last = conditions_.back();
    last.advice.push_back(fmt::format(format, std::forward<Arguments>(arguments)...));
    last.remedy = fmt::format("{}", fmt::join(last.advice, " "));
  }
  // Returns the errors before the warnings.
  Conditions Take() {
    std::stable_partition(conditions_.begin(), conditions_.end(),
                          [](const Condition& one) { return one.severity == kError; });
    return std::move(conditions_);
  }

 private:
  Conditions conditions_;
};

// A node that a recovery has excluded sees a lost majority too. A second recovery would create a rival cluster.
void CheckForeignNodes(const ClusterDescription& cluster, Found& found) {
  const auto ids = ListNodes(cluster, [](const auto& node) { return node.foreign && !node.alive; });
  for (const NodeId id : ids) {
    // `foreign_node`: A node of another cluster answers at a member's address.
    found.Raise(*FindNode(cluster, id), {"foreign_node", kError, "answers for another cluster"});
    found.Advise(
        "Another cluster answers in place of {}. If `quorate recover` has excluded this node, stop "
        "it and let it join with an empty data directory. Otherwise check --data and --join "
        "there.",
        NameIds("node", ids));
  }
}

// Returns the name of the partitions that are known to lack their majority, or an empty text.
std::string NameStopped(const ClusterDescription& cluster) {
  std::vector<PartitionId> stopped;
  std::size_t unlisted = 0;
  for (const PartitionDescription& partition : cluster.partitions) {
    if (!partition.available && !partition.voters.empty()) {
      stopped.push_back(partition.id);
      unlisted += partition.count - 1;
    }
  }
  return stopped.empty() ? "" : NameIds("partition", stopped, unlisted);
}

void CheckPartitions(const ClusterDescription& cluster, bool available, Found& found) {
  std::map<const cluster::PartitionCheck*, PartitionDescription> failed;
  for (const PartitionDescription& one : cluster.partitions) {
    if (const auto* check = FindFailedCheck(one); check != nullptr && one.available == available) {
      const auto [first, is_first] = failed.try_emplace(check, one);
      first->second.count += is_first ? 0 : one.count;
    }
  }
  for (const auto& [check, all] : failed) {
    const std::string have =
        all.count == 1 ? "has" : fmt::format("and {} more have", all.count - 1);
    const std::string text = fmt::format("{} {} {}", NameOf(all), have, check->phrase);
    found.Raise(fmt::format("partition {}", all.id.value),
                {check->code, check->severity, text, check->remedy});
  }
  if (const std::string stopped = available ? "" : NameStopped(cluster); !stopped.empty()) {
    const std::vector<NodeId> away = ListLost(cluster, /*has_successor=*/false);
    const bool only_formers = away.empty() && !ListLost(cluster, /*has_successor=*/true).empty();
    found.Advise(
        "Most replicas of {} are not reachable from here, so nothing is accepted there: {}, or "
        "repair the network. `quorate recover` is for nodes that are lost for good.",
        stopped,
        only_formers ? "return one former volume" : "start " + NameIds("node", away) + " again");
  }
}

void CheckLostNodes(const ClusterDescription& cluster, Found& found) {
  const std::vector<NodeId> away = ListLost(cluster, /*has_successor=*/false);
  std::vector<NodeId> down = NameStopped(cluster).empty() ? away : std::vector<NodeId>();
  std::erase_if(down, [&cluster](NodeId id) { return Runs(cluster, *FindNode(cluster, id)); });
  for (const NodeId id : away) {
    // `node_unreachable`: The node that was asked has no connection to a member.
    found.Raise(*FindNode(cluster, id), {"node_unreachable", kError, kSilent, kStartAgain});
    if (std::ranges::count(down, id) > 0) {
      found.Advise(
          "Not reachable: {}. Start {} again, or remove {} with `quorate cluster remove-node` if "
          "the disk is lost.",
          NameIds("node", down), down.size() == 1 ? "it" : "them",
          down.size() == 1 ? "it" : "each");
    }
  }
}

// Starting a former id stops its successor, and a repository may have votes on several successors.
void CheckTakeovers(const ClusterDescription& cluster, Found& found) {
  const std::vector<NodeId> formers = ListLost(cluster, /*has_successor=*/true);
  for (const NodeId id : formers) {
    const NodeDescription& node = *FindNode(cluster, id);
    // `node_name_taken`: A member is not reachable, and a newer node runs under its name.
    found.Raise(node, {"node_name_taken", kError, kSilent});
    found.Advise(
        "Node {0} is not reachable, and node {1} runs under its name {2}. If node {0} stays "
        "listed, start its data directory under another name or in place of that of node {1}, or "
        "give it up with `quorate cluster remove-node {0}`.",
        id.value, FindSuccessor(cluster, node)->id.value, node.peer_address);
  }
  if (formers.size() > 1) {
    found.Advise(
        "Return one volume at a time, and read the status again before the next. Keep the volume "
        "that you take out until its node is no longer listed.");
  }
}

void CheckCutLinks(const ClusterDescription& cluster, const NodeDescription& node, Found& found) {
  const auto cut = ListNodes(cluster, [&](const NodeDescription& to) {
    return node.unreachable && std::ranges::count(*node.unreachable, to.id) > 0 &&
           Runs(cluster, to);
  });
  for (const NodeId id : cut) {
    // `link_cut`: A node does not reach another one that runs.
    found.Raise(node, *FindNode(cluster, id),
                {"link_cut", kError, "does not reach " + SubjectOf(id)});
    found.Advise(
        "Node {} does not reach {}, although other nodes do: repair the network between them.",
        node.id.value, NameIds("node", cut));
  }
}

void CheckLinksTo(const ClusterDescription& cluster, const NodeDescription& node, Found& found) {
  const auto link_from = [&node](const NodeDescription& other) {
    const auto link = std::ranges::find(other.links, node.id, &cluster::LinkDescription::node);
    return link == other.links.end() ? cluster::LinkDescription() : *link;
  };
  const auto losing = ListNodes(cluster, [&](const auto& one) { return link_from(one).flapping; });
  std::map<std::pair<std::string, std::string>, std::vector<NodeId>> blocked;
  for (const NodeDescription& other : cluster.nodes) {
    const cluster::LinkDescription link = link_from(other);
    if (link.flapping) {
      const auto text = fmt::format("keeps losing contact with node {} ({} times in five minutes)",
                                    node.id.value, link.losses);
      // `link_flapping`: Two nodes keep losing contact.
      found.Raise(other, node, {"link_flapping", kError, text});
      found.Advise(
          "Node {} keeps losing contact with {}: check the network, and whether its machine "
          "pauses.",
          node.id.value, NameIds("node", losing));
    }
    for (const cluster::PortDescription& port : link.ports) {
      if (!port.reachable) {
        blocked[{port.protocol, port.address}].push_back(other.id);
      }
    }
  }
  for (const auto& [port, from] : blocked) {
    const auto name = fmt::format("{} port {} of node {}", port.first, port.second, node.id.value);
    for (const NodeId id : from) {
      // `port_unreachable`: A node does not reach the HTTP or gRPC port of another one, so forwarded requests fail.
      found.Raise(*FindNode(cluster, id), node,
                  {"port_unreachable", kError, "does not reach the " + name});
      found.Advise(
          "The {} cannot be reached from {}, so forwarded requests fail: open the firewall, or set "
          "{} there.",
          name, NameIds("node", from),
          port.first == "HTTP" ? "server.advertise_http" : "gitlab.advertise");
    }
  }
}

void CheckProcess(const ClusterDescription& cluster, const NodeDescription& node, Found& found) {
  if (!node.alive && node.read_replica) {
    // `read_replica_unreachable`: The node that was asked has no connection to a read replica.
    found.Raise(node, {"read_replica_unreachable", kError, kSilent, kStartAgain});
    if (!Runs(cluster, node)) {
      found.Advise(
          "Node {0}, a read replica, is not reachable. No push waits for it. Start it again, or "
          "run `quorate cluster remove-node {0}`.",
          node.id.value);
    }
  }
  if (!node.unanswered.empty()) {
    const auto text = fmt::format("has not reported on: {}", fmt::join(node.unanswered, ","));
    // `node_not_reporting`: A node is connected, but has not sent its whole report in time.
    found.Raise(node, {"node_not_reporting", kError, Answers(node) ? text : kSilent});
    found.Advise(
        "Node {} is connected, but has not reported on: {}. This status may lack faults there. If "
        "that lasts, check the node's load, disks and log.",
        node.id.value, fmt::join(node.unanswered, ", "));
  }
  if (node.process && node.process->stopping) {
    // `node_stopping`: A node has announced its stop.
    found.Raise(node, {"node_stopping", kError, "is stopping", "Start it again afterwards."});
  }
  if (cluster.nodes.size() > 1 && !node.read_replica && node.joins == false) {
    // `join_missing`: A member runs without `--join`, and would found a second cluster after the loss of its disk.
    found.Raise(node, {"join_missing", kWarning, "runs without --join"});
    found.Advise(
        "Node {} runs without --join: add it to the command line with the address of another node. "
        "If the disk were lost, the node would found a second cluster.",
        node.id.value);
  }
}

// Adds the conditions that the node has raised itself.
void PassOnRaised(const NodeDescription& node, Found& found) {
  const char* const effect = node.read_replica ? "has a problem" : "does not lead";
  for (Condition condition : node.problems) {
    condition.advice = {fmt::format("Node {} {}: {}.", node.id.value, effect, condition.text)};
    found.Raise(node, std::move(condition), ": ");
  }
  for (Condition condition : node.process ? node.process->conditions : Conditions()) {
    condition.advice = {fmt::format("Node {} {}.", node.id.value, condition.text)};
    found.Raise(node, std::move(condition));
  }
}

void CheckDamage(const ClusterDescription& cluster, const NodeDescription& node, Found& found) {
  const auto text = fmt::format("has {} fenced or damaged replicas", ListBroken(node).size());
  if (!node.fenced.empty()) {
    // `replica_fenced`: A node does not serve a replica, because it is damaged or not readable.
    found.Raise(node, {"replica_fenced", kError, text});
    found.Advise(
        "Node {} does not serve its data of {}, which is damaged or not readable: the log of the "
        "node has the reason.",
        node.id.value, NameIds("partition", node.fenced));
  }
  if (cluster.nodes.size() > 1 && std::ranges::count(node.fenced, kMetaPartition) > 0) {
    // `catalog_fenced`: A node's replica of the catalog is fenced, and the node cannot repair it.
    found.Raise(node, {"catalog_fenced", kError, text});
    found.Advise(
        "Node {0} cannot repair its replica of the catalog automatically. Stop it, keep its data, "
        "run `quorate cluster remove-node {0}`, and let it join with an empty data directory.",
        node.id.value);
  }
  std::vector<PartitionId> damaged = node.findings.value_or(ReplicaFindings()).damaged;
  if (std::erase(damaged, kMetaPartition) > 0) {
    // `data_directory_damaged`: A node cannot read a part of its data directory.
    found.Raise(node, {"data_directory_damaged", kError, text});
    found.Advise(
        "Node {} cannot read a part of its data directory. Stop it, check its disk, run `quorate "
        "repair DATA` there, and start it again.",
        node.id.value);
  }
  if (!damaged.empty()) {
    // `replica_damaged`: A node has damaged objects that no copy has replaced yet.
    found.Raise(node, {"replica_damaged", kError, text});
    found.Advise(
        "Node {} has damaged objects in {}, and has not copied them from an intact replica yet. "
        "Start any node that is away, and run `quorate repo fsck NAME`. If most nodes are lost for "
        "good, `quorate recover` continues from an intact replica. If there is none, restore the "
        "repository from a backup, or save what can be read with `quorate export`.",
        node.id.value, NameIds("partition", damaged));
  }
}

void CheckFindings(const NodeDescription& node, const ReplicaFindings& findings, Found& found) {
  if (!findings.kept.empty()) {
    const auto text =
        fmt::format("keeps a former replica of partition {} with pushes that the repository lacks",
                    JoinIds(findings.kept, ","));
    // `former_replica_kept`: A node keeps a former replica with pushes that the repository lacks.
    found.Raise(node, {"former_replica_kept", kError, text});
    found.Advise(
        "Node {0} keeps a former replica of {1} with pushes that the repository lacks. Its log "
        "names them: push them again if they are needed, and then run `quorate cluster discard "
        "{0}`.",
        node.id.value, NameIds("partition", findings.kept));
  }
  if (!findings.disputed.empty()) {
    const auto text = fmt::format("cannot prune partition {}: a second check contradicts its plan",
                                  JoinIds(findings.disputed, ","));
    // `pruning_disputed`: A node planned to prune data that a second check found in use. It removed nothing.
    found.Raise(node, {"pruning_disputed", kError, text});
    found.Advise(
        "Node {0} planned to prune data of {1} that a second check found in use, so nothing was "
        "removed. Run `quorate repo fsck NAME`, and then `quorate repo gc NAME` on node {0}.",
        node.id.value, NameIds("partition", findings.disputed));
  }
}

void CheckDisk(const ClusterDescription& cluster, const NodeDescription& node, Found& found) {
  for (const cluster::Handicap& handicap : node.handicaps) {
    if (handicap.kind == cluster::Handicap::kSlow) {  // Distance needs no action.
      // `disk_slow`: The syncs of a node take many times as long as those of the others.
      found.Raise(node, {"disk_slow", kWarning, handicap.what}, ": ");
      found.Advise("Check the disks of node {}: {}.", node.id.value, handicap.what);
    }
  }
  if (node.spare_bytes == 0U) {
    // `disk_full`: The disk of a node is almost full, so the node refuses pushes and does not lead.
    found.Raise(node, {"disk_full", kError, "has a full disk"});
    found.Advise("Node {} refuses pushes because its disk is almost full: free space there.",
                 node.id.value);
    if (!node.read_replica) {
      found.Advise(
          "To get space, delete a branch and run `quorate repo gc NAME --prune now`, {}{}delete a "
          "repository, or enlarge the disk. If forks have the branch too, prune it in each with "
          "`--unshare`.",
          CountNodesThatMayVote(cluster.nodes) >= cluster.replicas ? "add a node, " : "",
          cluster.replicas > kDefaultReplicas ? "run `quorate cluster replicas 3`, " : "");
    }
  } else if (node.spare_bytes && *node.spare_bytes < kSpareBytesLow) {
    // `disk_low`: A node will refuse pushes before another GiB is written.
    found.Raise(node, {"disk_low", kWarning, "has little free space"});
    found.Advise("Node {} will refuse pushes after another {} MiB: free space on its disk.",
                 node.id.value, *node.spare_bytes >> 20);
  }
}

void CheckArchive(const ClusterDescription& cluster, Found& found) {
  if (cluster.archive && !cluster.archive->failing.empty()) {
    const auto& failing = cluster.archive->failing;
    const auto text = fmt::format("not archived: {} ({})", failing[0].first, failing[0].second);
    // `archive_failing`: The last attempt to write something to the archive has failed.
    Condition condition{"archive_failing", kError, text, "Remove the cause. The nodes try again."};
    for (std::size_t i = 0; i < std::min(failing.size(), kNamedMax + 1); ++i) {
      condition.advice.push_back(
          i < kNamedMax ? fmt::format("Not archived: {} ({}).", failing[i].first, failing[i].second)
                        : fmt::format("{} more are not archived.", failing.size() - i));
    }
    found.Raise("archive", std::move(condition));
  }
  if (cluster.archive && !cluster.without_archive.empty()) {
    // `archive_missing`: Some nodes write no archive, although others do.
    found.Raise("archive", {"archive_missing", kWarning, "not every node writes the archive"});
    found.Advise(
        "Pushes to repositories that node {} leads are not archived: give every node the same "
        "[backup] section, and start it again.",
        JoinIds(cluster.without_archive, " or "));
  }
}

void CheckRestoreTests(const archive::RestoreTestSummary& restore_tests, Found& found) {
  if (const auto& failing = restore_tests.failing; !failing.empty()) {
    const auto more = failing.size() > 1 ? fmt::format(" and {} more", failing.size() - 1) : "";
    const auto text = fmt::format("{}{} cannot be restored from the archive ({})", failing[0].first,
                                  more, failing[0].second);
    // `rehearsal_failed`: A rehearsal could not restore a repository from the archive.
    found.Raise("archive", {"rehearsal_failed", kError, text,
                            "Run `quorate repo fsck NAME`, and then `quorate repo archive NAME`."});
  }
  if (!restore_tests.not_expired.empty()) {
    const auto text = "old files of the archive do not expire (" + restore_tests.not_expired + ")";
    // `expiry_refused`: Old files of the archive stay, because the files that replace them are not proven intact.
    found.Raise("archive",
                {"expiry_refused", kError, text, "Remove the cause. The archive grows."});
  }
}

void CheckLayout(const ClusterDescription& cluster, Found& found) {
  const auto is_outside = [](const auto& one) {
    return one.outside_leader_zones || one.read_replica;
  };
  if (!cluster.nodes.empty() && std::ranges::all_of(cluster.nodes, is_outside)) {
    // `leader_zones_empty`: No node that may lead is in `cluster.leader_zones`.
    found.Raise("cluster", {"leader_zones_empty", kWarning, "the leader zones have no node"});
    found.Advise(
        "No node that may lead is in cluster.leader_zones, so all zones lead: correct that key, or "
        "the nodes' --zone.");
  }
  const std::size_t nodes = CountNodesThatMayVote(cluster.nodes);
  if (cluster.replicas > std::max(nodes, kDefaultReplicas)) {
    // `too_few_nodes`: Fewer nodes can vote than each repository should have replicas.
    found.Raise("cluster", {"too_few_nodes", kWarning, "there are fewer nodes than replicas"});
    found.Advise(
        "{0} replicas need {0} nodes that can vote, and the cluster has {1}: add nodes, or run "
        "`quorate cluster replicas {2}`.",
        cluster.replicas, nodes, kDefaultReplicas);
  }
  if (nodes == 2) {
    // `two_nodes`: Only two nodes can vote, so the cluster tolerates no failure.
    found.Raise("cluster", {"two_nodes", kWarning, "there are only two nodes"});
    found.Advise(
        "Two nodes tolerate no failure, because the second has a copy without a vote: add a third "
        "node, and any one of them may fail.");
  }
}

}  // namespace

Conditions FindConditions(const ClusterDescription& cluster,
                          const archive::RestoreTestSummary& restore_tests) {
  Found found;
  if (cluster.is_removed) {
    // `node_removed`: The node that was asked is no longer a member, so it reports nothing else.
    found.Raise("cluster", {"node_removed", kError, "this node is no longer a member"});
    found.Advise(
        "This node was removed from its cluster. To join again, start it with an empty data "
        "directory.");
    return found.Take();
  }
  CheckForeignNodes(cluster, found);
  CheckPartitions(cluster, /*available=*/false, found);
  CheckLostNodes(cluster, found);
  CheckTakeovers(cluster, found);
  for (const NodeDescription& node : cluster.nodes) {
    CheckCutLinks(cluster, node, found);
    CheckLinksTo(cluster, node, found);
    CheckProcess(cluster, node, found);
    PassOnRaised(node, found);
    CheckDamage(cluster, node, found);
    CheckFindings(node, node.findings.value_or(ReplicaFindings()), found);
    CheckDisk(cluster, node, found);
  }
  CheckArchive(cluster, found);
  CheckRestoreTests(restore_tests, found);
  CheckPartitions(cluster, /*available=*/true, found);
  CheckLayout(cluster, found);
  return found.Take();
}

std::string SubjectOf(NodeId node) {
  return fmt::format("node {}", node.value);
}

std::string LabelOf(const NodeDescription& node) {
  return std::to_string(node.id.value) +
         (node.peer_address.empty() ? "" : " (" + node.peer_address + ")");
}

std::string NameOf(const PartitionDescription& partition) {
  const bool has_name = !partition.repositories.empty() && !partition.repositories[0].empty();
  return partition.id == kMetaPartition ? "the catalog"
         : has_name                     ? partition.repositories[0]
                                        : "-";
}

bool Answers(const NodeDescription& node) {
  return node.alive && std::ranges::count(node.unanswered, cluster::kWholeReportTopic) == 0;
}

}  // namespace quorate::health
