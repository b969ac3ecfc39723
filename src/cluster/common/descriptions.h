// These plain values describe a node, its partitions and its cluster in status reports.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "cluster/common/condition.h"
#include "cluster/common/replica_count.h"

namespace quorate::cluster {

// TransferDescription describes a partition that is being copied to a node.
struct TransferDescription {
  PartitionId partition;
  NodeId from;
  std::uint64_t bytes_done = 0;
  std::uint64_t bytes = 0;
};

struct ReplicaDescription {
  NodeId node;
  bool votes = false;
  // The number of entries that the replica lacks, or nullopt if the group has no leader that can be
  // asked.
  std::optional<std::uint64_t> behind{};
  // The copy is set while the replica's node is copying the state.
  std::optional<TransferDescription> copy{};
};

// MoveDescription describes the move of one replica to another node.
struct MoveDescription {
  NodeId from;
  NodeId to;
};

struct PartitionDescription {
  PartitionId id;
  NodeId leader{};  // The id is 0 if the leader is unknown.
  std::vector<NodeId> voters{};
  std::vector<NodeId> learners{};
  Lsn applied{};
  std::vector<std::string> repositories{};
  bool fenced = false;

  // Only DescribeCluster() sets the next five members.
  std::vector<ReplicaDescription> replicas{};
  bool available = true;  // True if a majority of the voters can be reached.
  // The number of voters that make a majority. Voters on removed nodes count for it until they are
  // replaced.
  std::size_t majority = 0;
  // The number of voters that are unreachable, or do not exist yet.
  std::size_t replicas_missing = 0;
  // The move that an administrator has ordered, until it ends.
  std::optional<MoveDescription> move{};

  // In a summary, one description stands for `count` partitions with the same members and health
  // condition. It has the id and the name of the first of them.
  std::size_t count = 1;
  // True if the partitions were counted without being read. `leader` is then any voter, and
  // `applied` is unknown.
  bool sleeps = false;
};

struct PartitionPage {
  std::vector<PartitionDescription> partitions{};
  // The next page begins after this partition. It is nullopt on the last page.
  std::optional<PartitionId> next{};
};

// NodeEvent describes a fault that a node has repaired by itself.
struct NodeEvent {
  std::int64_t time = 0;  // The time is in microseconds since 1970.
  std::string what;       // The text is a sentence that leaves out its subject, the node.
};

// ReplicaFindings describes what a node has found out about the data on its disk.
struct ReplicaFindings {
  // Every pack was checked since this time, in microseconds since 1970. It is nullopt if not all
  // packs were checked yet.
  std::optional<std::int64_t> checked{};
  // The partitions whose objects are damaged here, and that no copy has replaced yet.
  std::vector<PartitionId> damaged{};
  // The partitions of which a former replica has changes that the group lacks.
  std::vector<PartitionId> kept{};
  // The partitions whose last pruning the second witness has refused.
  std::vector<PartitionId> disputed{};
};

// ProcessDescription is what the server program of a node reports about itself.
struct ProcessDescription {
  std::string release{};
  Conditions conditions{};  // The health conditions that the node has raised itself.
  bool stopping = false;    // True if the process has announced its stop, and still serves.
  // The address at which the process takes gRPC calls: tcp://HOST:PORT or tls://HOST:PORT. It is
  // empty if the process takes none.
  std::string gitlab_address{};
  // The ids of the transactions that the process will report to GitLab itself.
  std::vector<std::string> gitlab_writes{};
};

// DiskDescription describes the file system with the least free space among those that hold a
// node's data.
struct DiskDescription {
  std::uint64_t used_bytes = 0;
  std::uint64_t free_bytes = 0;  // The free bytes include the reserve.
};

// ProbeTopic lists the subjects on which one node may query the server programs of all nodes.
enum class ProbeTopic : std::uint8_t { kGitLab, kUsage, kMirrors, kUserTraces, kLfsBucket };

// A Handicap is a reason why other nodes would lead better than this one, although it works
// (liveness/handicap_judge.h).
struct Handicap {
  static constexpr const char* kSlow = "slow";
  static constexpr const char* kFar = "far";
  static constexpr const char* kFlapping = "flapping";
  // A node never has this handicap together with another one.
  static constexpr const char* kRecovering = "recovering";

  std::string kind;
  std::string what;  // A sentence about the node, such as "its syncs take 100 ms".
};

inline bool HasHandicap(const std::vector<Handicap>& handicaps, std::string_view kind) {
  return std::any_of(handicaps.begin(), handicaps.end(),
                     [kind](const Handicap& one) { return one.kind == kind; });
}

// PortDescription describes a port at which a node takes forwarded requests.
struct PortDescription {
  std::string protocol;  // "HTTP" or "gRPC".
  std::string address;
  bool reachable = false;
};

// LinkDescription has what one node has measured of its link to another.
struct LinkDescription {
  NodeId node;
  // The time is nullopt if the other node does not answer.
  std::optional<std::chrono::microseconds> round_trip{};
  // The number of times that contact was lost within five minutes. Restarts do not count.
  std::uint32_t losses = 0;
  bool flapping = false;
  std::vector<PortDescription> ports{};  // The ports of the other node that were checked.
  bool to_read_replica = false;
};

// NodeDescription::unanswered has this topic if a connected node has sent no report.
inline constexpr const char* kWholeReportTopic = "everything";

struct NodeDescription {
  NodeId id;
  std::string http_address;
  std::string peer_address;
  std::string zone{};
  bool alive = false;
  bool foreign = false;  // True if a node of another cluster answers at this node's address.
  bool leaving = false;  // True if the node is being removed, and its replicas move to other nodes.
  // True if the node's replicas move to other nodes while it remains a member.
  bool drained = false;
  bool read_replica = false;
  std::vector<std::string> hold{};  // NodeOptions::hold of a read replica.
  // These conditions keep the node from leading, such as "its disk is almost full".
  Conditions problems{};
  // The handicaps that the node has reported lately.
  std::vector<Handicap> handicaps{};
  std::optional<std::chrono::microseconds> sync_time{};
  std::vector<LinkDescription> links{};
  bool outside_leader_zones = false;

  // Only DescribeCluster() sets the following members, and only for nodes that answer.

  std::optional<std::uint64_t> spare_bytes{};
  std::optional<bool> joins{};        // True if the node was started with --join.
  std::vector<PartitionId> fenced{};  // The partitions whose replica on the node serves nothing.
  std::optional<std::vector<NodeId>> unreachable{};  // The nodes that this node cannot reach.
  std::vector<NodeEvent> events{};  // The events of the last day, the oldest first.
  // The next three members are nullopt if the node has not reported them.
  std::optional<ReplicaFindings> findings{};
  std::optional<ProcessDescription> process{};
  std::optional<DiskDescription> disk{};
  // The topics of the calls that have failed although the node is alive, such as "damage". The
  // members above have no information on these topics.
  std::vector<std::string> unanswered{};
};

// Counts the nodes that are neither leaving nor read replicas, whether they run or not.
inline std::size_t CountNodesThatMayVote(const std::vector<NodeDescription>& nodes) {
  return static_cast<std::size_t>(std::ranges::count_if(
      nodes, [](const NodeDescription& node) { return !node.leaving && !node.read_replica; }));
}

// RemovalWait describes one thing that the removal of a node waits for.
struct RemovalWait {
  // The reason is a text for administrators. "It" in the text means each of the repositories.
  std::string reason;
  // The list is empty if the reason concerns the node or the catalog.
  std::vector<std::string> repositories{};
};

// NodeLoad describes the work that a node does for the cluster.
struct NodeLoad {
  std::size_t replicas = 0;  // The number of replicas, not counting that of the catalog.
  // The approximate size of the replicas' objects. Small replicas count as empty.
  std::uint64_t bytes = 0;
  // The part of `bytes` that takes no space, because forks share files.
  std::uint64_t shared_bytes = 0;
  std::size_t leads = 0;  // The number of groups that the node leads now.
  // True if the replicas would leave the node if it were drained. False if too few other nodes run.
  bool replicas_can_move = false;
  // This list has what the removal still waits for, while the node is leaving.
  std::vector<RemovalWait> waits_for{};
};

// RoomForecast estimates the disk space that a change of the nodes, or of the number of replicas,
// would need. Small replicas count as empty.
struct RoomForecast {
  std::uint64_t bytes = 0;  // The space that the new replicas would take.
  // The amount by which the disks are too small for the new replicas.
  std::uint64_t missing_bytes = 0;
  std::vector<NodeId> short_nodes{};
  // The next two members report what was not checked: nodes whose free space is unknown, and
  // repositories without a replica that answers.
  std::vector<NodeId> unknown_nodes{};
  std::size_t unknown_repositories = 0;
};

// ArchiveDescription reports how far the archive lags (archive/write/archiver.h).
struct ArchiveDescription {
  // The age of the oldest change that is not archived, or 0 if all changes are archived.
  std::uint64_t seconds = 0;
  // Each pair names an item that could not be archived at the last attempt, and the reason.
  std::vector<std::pair<std::string, std::string>> failing{};
  // The reason why more changes may be missing from the archive, or empty if that was checked. If
  // there is a reason, `seconds` counts from the last moment at which the state was known.
  std::string unknown{};
};

// NodeBehind describes a node that keeps the cluster version from rising.
struct NodeBehind {
  NodeId node;
  std::string reason;  // The reason is a sentence that leaves out its subject, the node.
};

// FinalizationDescription describes the next rise of the cluster version (cluster_version.h).
struct FinalizationDescription {
  std::uint32_t to = 0;
  // The time at which the version rises by itself, in microseconds since 1970. It is nullopt while
  // a node holds the version back.
  std::optional<std::int64_t> time{};
  std::vector<NodeBehind> held_back_by{};
  std::vector<std::string> waiting{};  // The protections that begin with the new version.
};

struct FinalizeReport {
  std::uint32_t before = 0;
  std::uint32_t version = 0;
};

struct ClusterDescription {
  std::string id;  // The id has 16 bytes.
  // All nodes in the order of their ids, including the describing node.
  std::vector<NodeDescription> nodes;
  std::vector<PartitionDescription> partitions;
  std::vector<TransferDescription> transfers;  // The running copies to the describing node.
  // The description is nullopt if the cluster has no archive.
  std::optional<ArchiveDescription> archive{};
  std::vector<NodeId> without_archive{};    // The nodes that write no archive, although others do.
  std::size_t replicas = kDefaultReplicas;  // See Membership::replicas().
  std::uint32_t version = 1;                // The cluster version (cluster_version.h).
  // The description is nullopt if this release knows no newer version.
  std::optional<FinalizationDescription> finalization{};
  bool is_removed = false;  // The describing node is no longer a member.
};

// Returns the description of the node `id`, or null if that node is not a member.
inline const NodeDescription* FindNode(const ClusterDescription& cluster, NodeId id) {
  const auto found = std::ranges::find(cluster.nodes, id, &NodeDescription::id);
  return found == cluster.nodes.end() ? nullptr : &*found;
}

}  // namespace quorate::cluster
