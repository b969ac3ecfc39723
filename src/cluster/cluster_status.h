// These functions assemble a ClusterDescription from what each node reports of itself: the leader
// of a group knows how far the other replicas are, and a node knows its own disk and the copies
// that it makes.
//
//   Node::DescribeCluster() ─► AskForReports() ─► every other node: Node::Impl::Report()
//                           ─► AskForGroups(), for those without a replica here
//                           ─► AddReports() ─► health::FindConditions()
//
// AddReports() is pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/fields.h"
#include "base/ids.h"
#include "cluster/common/descriptions.h"
#include "cluster/liveness/health_report.h"
#include "cluster/partition/partition_registry.h"
#include "consensus/conf_state.h"
#include "env/metrics.h"
#include "peer/links.h"

namespace quorate::cluster {

inline constexpr std::chrono::seconds kStatusTimeout(2);
// A replica may lag by this many entries in normal operation, while clients push.
inline constexpr std::uint64_t kBehindNormally = 100;

// GroupReport describes a group as one of its members knows it.
struct GroupReport {
  PartitionId partition;
  NodeId leader;  // The id is 0 if the leader is unknown.
  std::vector<NodeId> voters;
  std::vector<NodeId> learners;
  // The number of entries that each member lacks. It is empty unless the reporting node leads.
  std::vector<std::pair<NodeId, std::uint64_t>> behind;
  Lsn applied{};  // The last entry that the reporting node has applied.
};

// FaultReport carries the members of NodeDescription that have the same names.
struct FaultReport {
  std::optional<std::vector<NodeId>> unreachable;
  std::vector<NodeEvent> events;
};

struct NodeReport {
  // The groups that the node leads, and those that AskForGroups() has asked for.
  std::vector<GroupReport> groups;
  std::vector<TransferDescription> copies;
  std::vector<PartitionId> fenced;  // The partitions whose replica on the node serves nothing.
  // The result of DiskGuard::Spare(), or nullopt if the space is not limited.
  std::optional<std::uint64_t> spare_bytes;
  bool joins = false;  // True if the node has addresses in NodeOptions::join.
  // EncodeWholeReport() makes separate parts of the members below.
  std::optional<ArchiveDescription> archive{};
  FaultReport faults{};
  std::optional<ReplicaFindings> findings{};
  std::optional<ProcessDescription> process{};
  std::optional<HealthReport> health{};
  std::optional<DiskDescription> disk{};
  std::vector<std::string> unanswered{};  // NodeDescription::unanswered
};

using NodeReports = std::map<NodeId, NodeReport>;

// A change of voters needs a majority of the former ones, too. If they have none, the group stands still: `partition`
// then gets them as its voters, and the new ones as learners.
void ShowStalledChange(const consensus::ConfState& members,
                       const std::function<bool(NodeId)>& is_alive,
                       PartitionDescription& partition);

// Describes the groups that this node leads. Blocks.
std::vector<GroupReport> DescribeLedGroups(const PartitionRegistry& registry);

// Sets the metrics of the groups that this node leads, and of the copies that it makes.
void UpdateMetrics(const std::vector<GroupReport>& led, std::size_t copies, env::Metrics& metrics);

// Asks `nodes` at the same time, each with one call. Those that do not answer within two seconds are missing in the
// result. A report names its missing or unreadable parts as unanswered.
// Blocks.
NodeReports AskForReports(peer::Links& links, const std::vector<NodeId>& nodes);
// Adds to the reports of the other nodes what they know of `partitions`, which ascend. Each piece of the list has its own
// call and timeout. A node that fails is not asked again, and its report names the partitions as unanswered. Blocks.
void AskForGroups(peer::Links& links, NodeId self, const std::vector<PartitionId>& partitions,
                  NodeReports& reports);

// Encodes the answer to the call kDescribeNode.
std::string EncodeWholeReport(const NodeReport& report, const HealthReport& health);
// Encodes the answer to the call kDescribeProcess.
std::string EncodeProcess(const ProcessDescription& process);
std::optional<ProcessDescription> DecodeProcess(const Result<std::string>& answer);

// Derives the replicas and the majority of a partition from its members. AddReports() does so for
// all partitions.
void AddReplicas(const ClusterDescription& cluster, PartitionDescription& partition);
// Adds what the nodes reported to the nodes and partitions in `cluster`.
void AddReports(const NodeReports& reports, ClusterDescription& cluster);

}  // namespace quorate::cluster

namespace quorate {

template <>
struct Fields<cluster::GroupReport> {
  static void Visit(auto& archive, auto& group) {
    archive(group.partition, group.leader, group.voters, group.learners, group.behind,
            group.applied);
  }
};
template <>
struct Fields<cluster::TransferDescription> {
  static void Visit(auto& archive, auto& copy) {
    archive(copy.partition, copy.from, copy.bytes_done, copy.bytes);
  }
};
template <>
struct Fields<cluster::ArchiveDescription> {
  static void Visit(auto& archive, auto& description) {
    archive(description.seconds, description.failing);
  }
};
template <>
struct Fields<cluster::DiskDescription> {
  static void Visit(auto& archive, auto& disk) { archive(disk.used_bytes, disk.free_bytes); }
};
template <>
struct Fields<cluster::NodeEvent> {
  static void Visit(auto& archive, auto& event) { archive(event.time, event.what); }
};
template <>
struct Fields<cluster::FaultReport> {
  static void Visit(auto& archive, auto& report) { archive(report.unreachable, report.events); }
};
template <>
struct Fields<cluster::NodeReport> {
  static void Visit(auto& archive, auto& report) {
    archive(report.groups, report.copies, report.fenced, report.spare_bytes, report.joins);
  }
};

}  // namespace quorate
