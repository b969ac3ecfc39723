#include "cluster/cluster_status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string_view>
#include <utility>

#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kStatusTimeout(2);
constexpr std::uint64_t kBehindNormally = 100;  // Entries, while clients push.
constexpr std::uint64_t kSpareBytesLow = 1 << 30;
constexpr std::string_view kArchiveTopic = "archive";

const NodeDescription* FindNode(const ClusterDescription& cluster, NodeId id) {
  const auto found = std::ranges::find(cluster.nodes, id, &NodeDescription::id);
  return found == cluster.nodes.end() ? nullptr : &*found;
}

// A cluster may be too small for the default. A number that an administrator has chosen counts in any case.
std::size_t VotersWanted(const ClusterDescription& cluster) {
  const bool is_small = CountNodesThatMayVote(cluster.nodes) < kDefaultReplicas;
  return is_small && cluster.replicas == kDefaultReplicas ? 1 : cluster.replicas;
}

void AddReplicas(const ClusterDescription& cluster, PartitionDescription& partition) {
  std::size_t voters_alive = 0;
  const auto add = [&](NodeId id, bool votes) {
    const NodeDescription* const node = FindNode(cluster, id);
    voters_alive += votes && node != nullptr && node->alive ? 1 : 0;
    partition.replicas.push_back({.node = id, .votes = votes});
  };
  for (const NodeId voter : partition.voters) {
    add(voter, true);
  }
  for (const NodeId learner : partition.learners) {
    add(learner, false);
  }
  std::ranges::sort(partition.replicas, {}, &ReplicaDescription::node);
  partition.majority = partition.voters.size() / 2 + 1;
  partition.available = voters_alive >= partition.majority;
  const std::size_t wanted = VotersWanted(cluster);
  partition.replicas_missing = wanted > voters_alive ? wanted - voters_alive : 0;
}

ReplicaDescription* FindReplica(PartitionDescription* partition, NodeId node) {
  if (partition == nullptr) {
    return nullptr;
  }
  const auto found = std::ranges::find(partition->replicas, node, &ReplicaDescription::node);
  return found == partition->replicas.end() ? nullptr : &*found;
}

// "node 2", "nodes 2 and 3", "nodes 2, 3 and 4".
template <class Id>
std::string Name(std::string_view one, std::string_view several, const std::vector<Id>& ids) {
  constexpr std::size_t kNamed = 5;
  std::string text(ids.size() == 1 ? one : several);
  for (std::size_t i = 0; i < std::min(ids.size(), kNamed); ++i) {
    const bool last = i + 1 == ids.size();
    text += i == 0 ? " " : (last ? " and " : ", ");
    text += std::to_string(ids[i].value);
  }
  return ids.size() > kNamed ? text + fmt::format(" and {} more", ids.size() - kNamed) : text;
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

void AdviseOnLostNodes(const ClusterDescription& cluster, std::vector<std::string>& advice) {
  std::vector<NodeId> away;
  for (const NodeDescription& node : cluster.nodes) {
    if (!node.alive && !node.read_replica) {
      away.push_back(node.id);
    }
  }
  std::vector<PartitionId> stopped;
  for (const PartitionDescription& partition : cluster.partitions) {
    if (!partition.available && !partition.voters.empty()) {
      stopped.push_back(partition.id);
    }
  }
  if (!stopped.empty()) {
    advice.push_back(fmt::format(
        "Most replicas of {} are not reachable from here, so nothing is accepted there: start {} "
        "again, or repair the network. `quorate recover` is for nodes that are lost for good.",
        Name("partition", "partitions", stopped), Nodes(away)));
    return;
  }
  std::erase_if(away, [&cluster](NodeId id) { return Runs(cluster, *FindNode(cluster, id)); });
  if (!away.empty()) {
    advice.push_back(fmt::format(
        "Not reachable: {}. Start {} again, or remove {} with `quorate cluster remove-node` if the "
        "disk is lost.",
        Nodes(away), away.size() == 1 ? "it" : "them", away.size() == 1 ? "it" : "each"));
  }
}

std::optional<ReplicaFindings> DecodeFindings(const Result<std::string>& answer) {
  const auto message = internal::ParseResponse<proto::ReplicaFindings>(answer);
  if (!message) {
    return std::nullopt;
  }
  ReplicaFindings findings;
  if (message->has_checked_unix_micros()) {
    findings.checked = message->checked_unix_micros();
  }
  for (const std::uint64_t partition : message->damaged()) {
    findings.damaged.push_back(PartitionId{partition});
  }
  for (const std::uint64_t partition : message->kept()) {
    findings.kept.push_back(PartitionId{partition});
  }
  for (const std::uint64_t partition : message->disputed()) {
    findings.disputed.push_back(PartitionId{partition});
  }
  return findings;
}

// The inner value is missing if the node writes no archive.
std::optional<std::optional<ArchiveDescription>> DecodeArchive(const std::string& answer) {
  std::optional<ArchiveDescription> archive = DecodeFields<ArchiveDescription>(answer);
  if (!archive && !answer.empty()) {
    return std::nullopt;
  }
  return std::make_optional(std::move(archive));
}

std::optional<std::string> DecodeUnknownState(const Result<std::string>& answer) {
  const auto message = internal::ParseResponse<proto::UnknownArchiveState>(answer);
  return message ? std::optional(message->unknown()) : std::nullopt;
}

// Each part of a report has the name of the call that asks for it alone.
using ReportParts = std::map<std::string, std::string>;
using FindReportPart = std::function<Result<std::string>(std::string_view call)>;

void DecodeReport(NodeId node, const FindReportPart& find, NodeReports& reports) {
  const Result<std::string> bytes = find(internal::kDescribe);
  std::optional<NodeReport> first = bytes ? DecodeFields<NodeReport>(*bytes) : std::nullopt;
  if (!first) {
    return;
  }
  NodeReport& report = reports[node] = *std::move(first);
  // An earlier release has nothing to report on a call that it does not know, and must not hold up its own upgrade.
  const auto take = [&](std::string_view call, std::string_view topic, auto decode) {
    const Result<std::string> part = find(call);
    auto decoded = part ? decode(*part) : std::nullopt;
    if (!decoded && !internal::IsUnknownCall(part) &&
        std::ranges::count(report.unanswered, topic) == 0) {
      report.unanswered.emplace_back(topic);
    }
    return decoded;
  };
  report.archive =
      take(internal::kDescribeArchive, kArchiveTopic, DecodeArchive).value_or(std::nullopt);
  const auto state =
      take(internal::kDescribeUnknownArchiveState, kArchiveTopic, DecodeUnknownState);
  if (report.archive) {
    report.archive->unknown = state.value_or("");
  }
  report.faults =
      take(internal::kDescribeFaults, "links", DecodeFields<FaultReport>).value_or(FaultReport());
  report.findings = take(internal::kDescribeFindings, "damage", DecodeFindings);
  report.process = take(internal::kDescribeProcess, "process", DecodeProcess);
  // NodeHealth may have no recent report, and then shows no problem.
  report.health = take(internal::kReportHealth, "health", DecodeHealth);
}

// For nodes of release 0.2.0 and earlier.
void AskPartByPart(peer::Links& links, const std::vector<NodeId>& nodes, const std::string& request,
                   NodeReports& reports) {
  std::map<std::string_view, internal::Answers> answers;
  for (const std::string_view call :
       {internal::kDescribe, internal::kDescribeArchive, internal::kDescribeUnknownArchiveState,
        internal::kDescribeFaults, internal::kDescribeFindings, internal::kDescribeProcess,
        internal::kReportHealth}) {
    answers[call] = internal::CallAll(links, nodes, call,
                                      call == internal::kDescribe ? request : "", kStatusTimeout);
  }
  for (const NodeId node : nodes) {
    const auto find = [&](std::string_view call) { return answers.at(call).at(node).get(); };
    DecodeReport(node, find, reports);
  }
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
  for (const std::string& warning : node.process.value_or(ProcessDescription()).warnings) {
    advice.push_back(fmt::format("Node {} {}.", node.id.value, warning));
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
  const auto full = static_cast<std::size_t>(std::ranges::count_if(cluster.nodes, is_full));
  if (full == 0) {
    return;
  }
  // A full node stores no deletion of a branch while the other voters are a majority.
  const std::size_t nodes = CountNodesThatMayVote(cluster.nodes);
  const bool takes_deletions =
      nodes < kDefaultReplicas || full > std::min(nodes, cluster.replicas) / 2;
  advice.push_back(fmt::format(
      "To get space, {}{}{}delete a repository, or enlarge the disk.",
      takes_deletions ? "delete a branch and run `quorate repo gc NAME --prune now`, " : "",
      nodes >= cluster.replicas ? "add a node, " : "",
      cluster.replicas > kDefaultReplicas ? "run `quorate cluster replicas 3`, " : ""));
}

// Lists each failure once, with its nodes: all of them report a target that they cannot write.
void AddArchiveFailures(const NodeReports& reports, ClusterDescription& cluster) {
  std::map<std::pair<std::string, std::string>, std::vector<std::uint64_t>> nodes_of;
  std::vector<std::pair<std::string, std::string>> failures;
  for (const auto& [node, report] : reports) {
    if (!report.archive) {
      continue;
    }
    for (const auto& failure : report.archive->failing) {
      if (!nodes_of.contains(failure)) {
        failures.push_back(failure);
      }
      nodes_of[failure].push_back(node.value);
    }
  }
  for (auto& failure : failures) {
    if (const auto& nodes = nodes_of.at(failure); cluster.nodes.size() > 1) {
      failure.second +=
          fmt::format("; on {} {}", nodes.size() == 1 ? "node" : "nodes", fmt::join(nodes, ", "));
    }
  }
  if (cluster.archive) {
    cluster.archive->failing = std::move(failures);
  }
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

bool HasReportOfCatalogLeader(const NodeReports& reports) {
  return std::ranges::any_of(reports, [](const auto& one) {
    return std::ranges::any_of(one.second.groups, [&one](const GroupReport& group) {
      return group.partition == kMetaPartition && group.leader == one.first;
    });
  });
}

// Each node reports on its own replicas. An acknowledged change is on a majority, so the reports of one majority show it.
// Only the leader of the catalog knows which changes of users and rights the archive has.
std::string FindUnknownArchiveState(const NodeReports& reports, const ClusterDescription& cluster) {
  for (const auto& [node, report] : reports) {
    if (std::ranges::count(report.unanswered, kArchiveTopic) > 0) {
      return "a node does not answer";
    }
  }
  if (!cluster.without_archive.empty()) {
    return fmt::format("node {} writes no archive", cluster.without_archive.front().value);
  }
  for (const PartitionDescription& partition : cluster.partitions) {
    const auto heard = std::ranges::count_if(
        partition.voters, [&reports](NodeId node) { return reports.contains(node); });
    if (2 * static_cast<std::size_t>(heard) <= partition.voters.size()) {
      return fmt::format("most replicas of partition {} do not answer", partition.id.value);
    }
  }
  return HasReportOfCatalogLeader(reports) ? "" : "no leader of the catalog answers";
}

}  // namespace

void ShowStalledChange(const consensus::ConfState& members,
                       const std::function<bool(NodeId)>& is_alive,
                       PartitionDescription& partition) {
  const std::vector<NodeId> former = NodesOf(members.voters_outgoing);
  const auto alive = static_cast<std::size_t>(std::ranges::count_if(former, is_alive));
  if (former.empty() || alive > former.size() / 2) {
    return;
  }
  partition.voters = former;
  partition.learners = NodesBut(NodeId{}, members.voters, members.learners);
  std::erase_if(partition.learners,
                [&former](NodeId node) { return std::ranges::count(former, node) > 0; });
}

std::vector<GroupReport> DescribeLedGroups(const PartitionRegistry& registry) {
  std::vector<GroupReport> groups;
  for (const std::shared_ptr<Partition>& partition : registry.List()) {
    if (!partition->transactions().status().leading) {
      continue;
    }
    const Partition::Group group = partition->DescribeGroup();
    if (!group.leading) {
      continue;
    }
    GroupReport report{.partition = partition->id(),
                       .leader = NodeOf(partition->replica()),
                       .voters = NodesOf(group.members.voters),
                       .learners = NodesOf(group.members.learners),
                       .behind = {},
                       .applied = group.applied};
    for (const consensus::PeerProgress& peer : group.progress) {
      const std::uint64_t lacks =
          group.last > peer.matched ? group.last.value - peer.matched.value : 0;
      report.behind.emplace_back(NodeOf(peer.id), lacks);
    }
    groups.push_back(std::move(report));
  }
  return groups;
}

void UpdateMetrics(const std::vector<GroupReport>& led, std::size_t copies, env::Metrics& metrics) {
  std::size_t behind = 0;
  for (const GroupReport& group : led) {
    behind += static_cast<std::size_t>(std::ranges::count_if(
        group.behind, [](const auto& member) { return member.second > kBehindNormally; }));
  }
  const auto set = [&metrics](const char* name, const char* help, std::size_t value) {
    metrics.GetGauge(name, help, {}).Set(static_cast<double>(value));
  };
  set("quorate_partitions_led", "Open partitions whose group this node leads.", led.size());
  set("quorate_replicas_behind",
      "Replicas that lack more than 100 entries, of the groups that this node leads.", behind);
  set("quorate_partition_copies", "Partitions that are being copied to this node.", copies);
}

NodeReports AskForReports(peer::Links& links, const std::vector<NodeId>& nodes,
                          const std::vector<PartitionId>& unknown) {
  const std::string request = EncodeFields(internal::DescribeRequest{.partitions = unknown});
  NodeReports reports;
  std::vector<NodeId> earlier;
  for (auto& [node, answer] :
       internal::CallAll(links, nodes, internal::kDescribeNode, request, kStatusTimeout)) {
    const Result<std::string> bytes = answer.get();
    if (internal::IsUnknownCall(bytes)) {
      earlier.push_back(node);
    } else if (const auto parts = bytes ? DecodeFields<ReportParts>(*bytes) : std::nullopt) {
      const auto find = [&parts](std::string_view call) {
        const auto part = parts->find(std::string(call));
        return part != parts->end() ? Result<std::string>(part->second)
                                    : Error(Code::kNotFound, "the report lacks a part");
      };
      DecodeReport(node, find, reports);
    }
  }
  AskPartByPart(links, earlier, request, reports);
  return reports;
}

std::string EncodeWholeReport(const NodeReport& report, const HealthReport& health) {
  proto::UnknownArchiveState state;
  state.set_unknown(report.archive ? report.archive->unknown : "");
  ReportParts parts;
  parts.emplace(internal::kDescribe, EncodeFields(report));
  parts.emplace(internal::kDescribeArchive, report.archive ? EncodeFields(*report.archive) : "");
  parts.emplace(internal::kDescribeUnknownArchiveState, state.SerializeAsString());
  parts.emplace(internal::kDescribeFaults, EncodeFields(report.faults));
  parts.emplace(internal::kReportHealth, EncodeHealth(health));
  if (report.findings) {
    parts.emplace(internal::kDescribeFindings, EncodeFindings(*report.findings));
  }
  if (report.process) {
    parts.emplace(internal::kDescribeProcess, EncodeProcess(*report.process));
  }
  return EncodeFields(parts);
}

std::string EncodeFindings(const ReplicaFindings& findings) {
  proto::ReplicaFindings message;
  if (findings.checked) {
    message.set_checked_unix_micros(*findings.checked);
  }
  for (const PartitionId partition : findings.damaged) {
    message.add_damaged(partition.value);
  }
  for (const PartitionId partition : findings.kept) {
    message.add_kept(partition.value);
  }
  for (const PartitionId partition : findings.disputed) {
    message.add_disputed(partition.value);
  }
  return message.SerializeAsString();
}

std::optional<ProcessDescription> DecodeProcess(const Result<std::string>& answer) {
  const auto message = internal::ParseResponse<proto::ProcessDescription>(answer);
  if (!message) {
    return std::nullopt;
  }
  return ProcessDescription{
      .release = message->release(),
      .warnings = {message->warnings().begin(), message->warnings().end()},
      .stopping = message->stopping(),
      .gitlab_address = message->gitlab_address(),
      .gitlab_writes = {message->gitlab_writes().begin(), message->gitlab_writes().end()}};
}

std::string EncodeProcess(const ProcessDescription& process) {
  proto::ProcessDescription message;
  message.set_release(process.release);
  message.set_stopping(process.stopping);
  message.set_gitlab_address(process.gitlab_address);
  message.mutable_gitlab_writes()->Add(process.gitlab_writes.begin(), process.gitlab_writes.end());
  message.mutable_warnings()->Add(process.warnings.begin(), process.warnings.end());
  return message.SerializeAsString();
}

void AddReports(const NodeReports& reports, ClusterDescription& cluster) {
  std::map<PartitionId, PartitionDescription*> partitions;
  for (PartitionDescription& partition : cluster.partitions) {
    partitions.emplace(partition.id, &partition);
  }
  const auto find = [&partitions](PartitionId id) {
    const auto found = partitions.find(id);
    return found == partitions.end() ? nullptr : found->second;
  };
  for (const auto& [node, report] : reports) {
    for (const GroupReport& group : report.groups) {
      PartitionDescription* const partition = find(group.partition);
      // A leader knows best. This node's own data may be old.
      if (partition != nullptr && (group.leader == node || partition->voters.empty())) {
        if (partition->voters.empty()) {  // No replica is here.
          partition->applied = group.applied;
        }
        partition->leader = group.leader;
        partition->voters = group.voters;
        partition->learners = group.learners;
      }
    }
  }
  for (PartitionDescription& partition : cluster.partitions) {
    AddReplicas(cluster, partition);
  }
  for (const auto& [node, report] : reports) {
    for (const GroupReport& group : report.groups) {
      for (const auto& [member, behind] : group.behind) {
        if (ReplicaDescription* const replica = FindReplica(find(group.partition), member)) {
          replica->behind = behind;
        }
      }
    }
    for (const TransferDescription& copy : report.copies) {
      if (ReplicaDescription* const replica = FindReplica(find(copy.partition), node)) {
        replica->copy = copy;
      }
    }
    if (report.archive) {
      ArchiveDescription& all = cluster.archive ? *cluster.archive : cluster.archive.emplace();
      all.seconds = std::max(all.seconds, report.archive->seconds);
      all.unknown = all.unknown.empty() ? report.archive->unknown : all.unknown;
    }
    if (const NodeDescription* const one = FindNode(cluster, node);
        !report.archive && std::ranges::count(report.unanswered, kArchiveTopic) == 0 &&
        (one == nullptr || !one->read_replica)) {
      cluster.without_archive.push_back(node);
    }
    const auto described = std::ranges::find(cluster.nodes, node, &NodeDescription::id);
    if (described != cluster.nodes.end()) {
      described->spare_bytes = report.spare_bytes;
      described->joins = report.joins;
      described->fenced = report.fenced;
      described->unreachable = report.faults.unreachable;
      described->events = report.faults.events;
      described->findings = report.findings;
      described->process = report.process;
      described->unanswered = report.unanswered;
      if (report.health) {
        described->problems = report.health->Problems();
        described->links = report.health->links;
      }
    }
  }
  for (NodeDescription& node : cluster.nodes) {
    if (node.alive && !reports.contains(node.id)) {
      node.unanswered = {"everything"};
    }
  }
  AddArchiveFailures(reports, cluster);
  if (cluster.archive && cluster.archive->unknown.empty()) {
    cluster.archive->unknown = FindUnknownArchiveState(reports, cluster);
  }
}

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
