#include "cluster/cluster_status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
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

constexpr std::size_t kGroupsAskedAtOnce = 2000;
constexpr std::string_view kArchiveTopic = "archive";

// The answer to kDescribeNode maps these names, kDescribeProcess and kReportHealth to the parts of a report.
// A node of 0.4.0 reads them too, so a changed part needs a new name.
using ReportParts = std::map<std::string, std::string>;
constexpr std::string_view kMainPart = "describe/1";
constexpr std::string_view kArchivePart = "describe-archive/1";
constexpr std::string_view kUnknownArchivePart = "describe-archive-doubt/1";
constexpr std::string_view kFaultsPart = "describe-faults/1";
constexpr std::string_view kFindingsPart = "describe-findings/1";
constexpr std::string_view kDiskPart = "disk/1";

// A cluster may be too small for the default. A number that an administrator has chosen counts in any case.
std::size_t VotersWanted(const ClusterDescription& cluster) {
  const bool is_small = CountNodesThatMayVote(cluster.nodes) < kDefaultReplicas;
  return is_small && cluster.replicas == kDefaultReplicas ? 1 : cluster.replicas;
}

ReplicaDescription* FindReplica(PartitionDescription* partition, NodeId node) {
  if (partition == nullptr) {
    return nullptr;
  }
  const auto found = std::ranges::find(partition->replicas, node, &ReplicaDescription::node);
  return found == partition->replicas.end() ? nullptr : &*found;
}

std::string EncodeFindings(const ReplicaFindings& findings) {
  proto::ReplicaFindings message;
  if (findings.checked) {
    message.set_checked_unix_micros(*findings.checked);
  }
  internal::AddIds(findings.damaged, message.mutable_damaged());
  internal::AddIds(findings.kept, message.mutable_kept());
  internal::AddIds(findings.disputed, message.mutable_disputed());
  return message.SerializeAsString();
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
  findings.damaged = internal::ReadIds<PartitionId>(message->damaged());
  findings.kept = internal::ReadIds<PartitionId>(message->kept());
  findings.disputed = internal::ReadIds<PartitionId>(message->disputed());
  return findings;
}

Conditions DecodeConditions(const proto::ProcessDescription& message) {
  Conditions conditions;
  for (const proto::ProcessDescription::Condition& one : message.conditions()) {
    conditions.push_back({one.code(), one.is_warning() ? Severity::kWarning : Severity::kError,
                          one.text(), one.remedy()});
  }
  if (!conditions.empty()) {
    return conditions;
  }
  const std::string remedy = "Correct what the node reports. It sends a code after its upgrade.";
  for (const std::string& text : message.error_texts()) {
    // `uncoded_error`: A node of release 0.4.0 reports a refused certificate, or a recovery that differs from its plan.
    conditions.push_back({"uncoded_error", Severity::kError, text, remedy});
  }
  for (const std::string& text : message.warning_texts()) {
    // `uncoded_warning`: A node of release 0.4.0 reports a warning about its certificates, clock, disk or recovery.
    conditions.push_back({"uncoded_warning", Severity::kWarning, text, remedy});
    if (text.starts_with("finds that the result of the recovery differs")) {
      conditions.back() = {"uncoded_error", Severity::kError, text, remedy};
    }
  }
  return conditions;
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

void DecodeReport(NodeId node, const ReportParts& parts, NodeReports& reports) {
  const auto find = [&parts](std::string_view name, auto decode) {
    const auto part = parts.find(std::string(name));
    return part != parts.end() ? decode(part->second) : std::nullopt;
  };
  std::optional<NodeReport> first = find(kMainPart, DecodeFields<NodeReport>);
  if (!first) {
    return;
  }
  NodeReport& report = reports[node] = *std::move(first);
  const auto take = [&](std::string_view name, std::string_view topic, auto decode) {
    auto decoded = find(name, decode);
    if (!decoded && std::ranges::count(report.unanswered, topic) == 0) {
      report.unanswered.emplace_back(topic);
    }
    return decoded;
  };
  report.archive = take(kArchivePart, kArchiveTopic, DecodeArchive).value_or(std::nullopt);
  const auto state = take(kUnknownArchivePart, kArchiveTopic, DecodeUnknownState);
  if (report.archive) {
    report.archive->unknown = state.value_or("");
  }
  report.faults = take(kFaultsPart, "links", DecodeFields<FaultReport>).value_or(FaultReport());
  report.findings = take(kFindingsPart, "damage", DecodeFindings);
  report.process = take(internal::kDescribeProcess, "process", DecodeProcess);
  // NodeHealth may have no recent report, and then shows no problem.
  report.health = take(internal::kReportHealth, "health", DecodeHealth);
  report.disk = find(kDiskPart, DecodeFields<DiskDescription>);
}

// Removes the nodes that fail from `nodes`.
void AskForPieceOfGroups(peer::Links& links, const internal::DescribeRequest& request,
                         std::vector<NodeId>& nodes, NodeReports& reports) {
  for (auto& [node, answer] : internal::CallAll(links, nodes, internal::kDescribeGroups,
                                                EncodeFields(request), kStatusTimeout)) {
    const Result<std::string> bytes = answer.get();
    if (auto groups = bytes ? DecodeFields<std::vector<GroupReport>>(*bytes) : std::nullopt) {
      std::ranges::move(*groups, std::back_inserter(reports.at(node).groups));
    } else {
      reports.at(node).unanswered.emplace_back("partitions");
      std::erase(nodes, node);
    }
  }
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

NodeReports AskForReports(peer::Links& links, const std::vector<NodeId>& nodes) {
  const std::string request = EncodeFields(internal::DescribeRequest{});
  NodeReports reports;
  for (auto& [node, answer] :
       internal::CallAll(links, nodes, internal::kDescribeNode, request, kStatusTimeout)) {
    const Result<std::string> bytes = answer.get();
    if (const auto parts = bytes ? DecodeFields<ReportParts>(*bytes) : std::nullopt) {
      DecodeReport(node, *parts, reports);
    }
  }
  return reports;
}

void AskForGroups(peer::Links& links, NodeId self, const std::vector<PartitionId>& partitions,
                  NodeReports& reports) {
  std::vector<NodeId> nodes;
  for (const auto& [node, report] : reports) {
    if (node != self) {
      nodes.push_back(node);
    }
  }
  internal::DescribeRequest piece;
  for (const PartitionId partition : partitions) {
    piece.push_back(partition);
    if (piece.size() == kGroupsAskedAtOnce || partition == partitions.back()) {
      AskForPieceOfGroups(links, std::exchange(piece, {}), nodes, reports);
    }
  }
}

std::string EncodeWholeReport(const NodeReport& report, const HealthReport& health) {
  proto::UnknownArchiveState state;
  state.set_unknown(report.archive ? report.archive->unknown : "");
  ReportParts parts;
  parts.emplace(kMainPart, EncodeFields(report));
  parts.emplace(kArchivePart, report.archive ? EncodeFields(*report.archive) : "");
  parts.emplace(kUnknownArchivePart, state.SerializeAsString());
  parts.emplace(kFaultsPart, EncodeFields(report.faults));
  parts.emplace(internal::kReportHealth, EncodeHealth(health));
  if (report.findings) {
    parts.emplace(kFindingsPart, EncodeFindings(*report.findings));
  }
  if (report.process) {
    parts.emplace(internal::kDescribeProcess, EncodeProcess(*report.process));
  }
  if (report.disk) {
    parts.emplace(kDiskPart, EncodeFields(*report.disk));
  }
  return EncodeFields(parts);
}

std::optional<ProcessDescription> DecodeProcess(const Result<std::string>& answer) {
  const auto message = internal::ParseResponse<proto::ProcessDescription>(answer);
  if (!message) {
    return std::nullopt;
  }
  return ProcessDescription{
      .release = message->release(),
      .conditions = DecodeConditions(*message),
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
  for (const Condition& condition : process.conditions) {
    proto::ProcessDescription::Condition& added = *message.add_conditions();
    added.set_code(condition.code);
    added.set_is_warning(condition.severity == Severity::kWarning);
    added.set_text(condition.text);
    added.set_remedy(condition.remedy);
    *(added.is_warning() ? message.add_warning_texts() : message.add_error_texts()) =
        condition.text;
  }
  return message.SerializeAsString();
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
      described->disk = report.disk;
      described->unanswered = report.unanswered;
      if (report.health) {
        described->problems = report.health->Problems();
        described->links = report.health->links;
      }
    }
  }
  for (NodeDescription& node : cluster.nodes) {
    if (node.alive && !reports.contains(node.id)) {
      node.unanswered = {kWholeReportTopic};
    }
  }
  AddArchiveFailures(reports, cluster);
  if (cluster.archive && cluster.archive->unknown.empty()) {
    cluster.archive->unknown = FindUnknownArchiveState(reports, cluster);
  }
}

}  // namespace quorate::cluster
