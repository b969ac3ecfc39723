// What a node reports of itself, its partitions and its cluster. Plain values.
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

// A partition that is being copied to a node.
struct TransferDescription {
  PartitionId partition;
  NodeId from;
  std::uint64_t bytes_done = 0;
  std::uint64_t bytes = 0;
};

struct ReplicaDescription {
  NodeId node;
  bool votes = false;
  // How many entries it lacks; nothing if the group has no leader that can be asked.
  std::optional<std::uint64_t> behind{};
  std::optional<TransferDescription> copy{};  // Its node is copying the state.
};

// One replica goes to another node.
struct MoveDescription {
  NodeId from;
  NodeId to;
};

struct PartitionDescription {
  PartitionId id;
  NodeId leader{};  // 0 if unknown.
  std::vector<NodeId> voters{};
  std::vector<NodeId> learners{};
  Lsn applied{};
  std::vector<std::string> repositories{};
  bool fenced = false;

  // Only with DescribeCluster():
  std::vector<ReplicaDescription> replicas{};
  bool available = true;     // A majority of the voters can be reached.
  std::size_t majority = 0;  // Voters on removed nodes count for it until they are replaced.
  std::size_t replicas_missing = 0;       // Voters that are not reachable, or not there yet.
  std::optional<MoveDescription> move{};  // That a person has ordered, until it ends.

  // Only in a summary. The description stands for so many partitions with the same members and condition, and has the
  // id and the name of the first.
  std::size_t count = 1;
  bool sleeps =
      false;  // They were counted and not read: `leader` is any voter, and `applied` is unknown.
};

struct PartitionPage {
  std::vector<PartitionDescription> partitions{};
  std::optional<PartitionId>
      next{};  // The next page begins after it. Nothing: this is the last one.
};

// A fault that a node has repaired by itself.
struct NodeEvent {
  std::int64_t time = 0;  // Microseconds since 1970.
  std::string what;       // A sentence without its subject, the node.
};

// What a node has found out about the data on its disk.
struct ReplicaFindings {
  // Every pack was checked since then, in microseconds since 1970. Nothing: not all were checked yet.
  std::optional<std::int64_t> checked{};
  std::vector<PartitionId> damaged{};   // Their objects are damaged, and no copy has replaced them.
  std::vector<PartitionId> kept{};      // A former replica has changes that its group lacks.
  std::vector<PartitionId> disputed{};  // The second witness has refused their last pruning.
};

// What the program around a node reports of itself.
struct ProcessDescription {
  std::string release{};
  Conditions conditions{};  // The node has raised these itself.
  bool stopping = false;    // It has announced its stop, and still serves.
  std::string
      gitlab_address{};  // Where it takes gRPC calls: tcp://HOST:PORT or tls://HOST:PORT; empty: nowhere.
  std::vector<std::string>
      gitlab_writes{};  // The ids of the transactions of which it will tell GitLab itself.
};

// The file system of a node's data that has the least free space.
struct DiskDescription {
  std::uint64_t used_bytes = 0;
  std::uint64_t free_bytes = 0;  // Including the reserve.
};

// What else one node may ask the programs around all nodes.
enum class ProbeTopic : std::uint8_t { kGitLab, kUsage, kMirrors, kUserTraces };

// Why other nodes lead better than this one, although it works (liveness/handicap_judge.h).
struct Handicap {
  static constexpr const char* kSlow = "slow";
  static constexpr const char* kFar = "far";
  static constexpr const char* kFlapping = "flapping";
  static constexpr const char* kRecovering = "recovering";  // Never together with another one.

  std::string kind;
  std::string what;  // A sentence about the node, such as "its syncs take 100 ms".
};

inline bool HasHandicap(const std::vector<Handicap>& handicaps, std::string_view kind) {
  return std::any_of(handicaps.begin(), handicaps.end(),
                     [kind](const Handicap& one) { return one.kind == kind; });
}

// A port at which a node takes forwarded requests.
struct PortDescription {
  std::string protocol;  // "HTTP" or "gRPC".
  std::string address;
  bool reachable = false;
};

// What one node has measured of another.
struct LinkDescription {
  NodeId node;
  std::optional<std::chrono::microseconds> round_trip{};  // Nothing: it does not answer.
  std::uint32_t losses = 0;  // Of contact, within five minutes. Restarts do not count.
  bool flapping = false;
  std::vector<PortDescription> ports{};  // Those that were checked.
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
  bool foreign = false;  // A node of another cluster answers at its address.
  bool leaving = false;  // Its replicas move to other nodes.
  bool drained = false;  // The same, but it remains a member.
  bool read_replica = false;
  std::vector<std::string> hold{};  // NodeOptions::hold of a read replica.
  // These conditions keep the node from leading, such as "its disk is almost full".
  Conditions problems{};
  // The handicaps that the node has reported lately.
  std::vector<Handicap> handicaps{};
  std::optional<std::chrono::microseconds> sync_time{};
  std::vector<LinkDescription> links{};
  bool outside_leader_zones = false;

  // Only with DescribeCluster(), and only of nodes that answer:
  std::optional<std::uint64_t> spare_bytes{};  // That may be written before it refuses pushes.
  std::optional<bool> joins{};                 // It was started with --join.
  std::vector<PartitionId> fenced{};           // Its replicas that serve nothing.
  std::optional<std::vector<NodeId>> unreachable{};  // From there.
  std::vector<NodeEvent> events{};                   // Of the last day, the oldest first.
  std::optional<ReplicaFindings>
      findings{};  // These three are missing if the node has not reported them.
  std::optional<ProcessDescription> process{};
  std::optional<DiskDescription> disk{};
  // The topics of the calls that have failed although the node is alive, such as "damage". The members above say nothing
  // about those.
  std::vector<std::string> unanswered{};
};

// Those that stay and are not read replicas, whether they run or not.
inline std::size_t CountNodesThatMayVote(const std::vector<NodeDescription>& nodes) {
  return static_cast<std::size_t>(std::ranges::count_if(
      nodes, [](const NodeDescription& node) { return !node.leaving && !node.read_replica; }));
}

// One thing that the removal of a node waits for.
struct RemovalWait {
  std::string reason;                       // For a person. "It" is each of the repositories.
  std::vector<std::string> repositories{};  // None: it concerns the node or the catalog.
};

// What a node has to do for the cluster.
struct NodeLoad {
  std::size_t replicas = 0;  // Without that of the catalog.
  std::uint64_t bytes = 0;   // Of their objects, about. Small replicas count as none.
  std::uint64_t shared_bytes =
      0;                  // The part of them that takes no space, because forks share files.
  std::size_t leads = 0;  // Groups that have a leader now.
  // Its replicas leave it if it is drained. Otherwise too few others run.
  bool replicas_can_move = false;
  std::vector<RemovalWait> waits_for{};  // While it leaves.
};

// What a change of the nodes, or of the number of replicas, would ask of the disks. Small replicas count as empty.
struct RoomForecast {
  std::uint64_t bytes = 0;          // That the new replicas take.
  std::uint64_t missing_bytes = 0;  // By how much the disks are too small for them.
  std::vector<NodeId> short_nodes{};
  // What was not checked: nodes whose free space is unknown, and repositories without a replica that answers.
  std::vector<NodeId> unknown_nodes{};
  std::size_t unknown_repositories = 0;
};

// How far the archive is behind (archive/write/archiver.h).
struct ArchiveDescription {
  std::uint64_t seconds = 0;  // Since the oldest change that is not in it; 0 if all are.
  // What could not be archived at the last attempt, and why.
  std::vector<std::pair<std::string, std::string>> failing{};
  // Why more may be missing. Empty: that was checked. `seconds` then counts from the last moment that was known.
  std::string unknown{};
};

// A node that keeps the cluster version from rising.
struct NodeBehind {
  NodeId node;
  std::string reason;  // A sentence without its subject, the node.
};

// The next rise of the cluster version (cluster_version.h).
struct FinalizationDescription {
  std::uint32_t to = 0;
  // When it happens by itself, in microseconds since 1970. Nothing while a node holds it back.
  std::optional<std::int64_t> time{};
  std::vector<NodeBehind> held_back_by{};
  std::vector<std::string> waiting{};  // The protections that begin with it.
};

struct FinalizeReport {
  std::uint32_t before = 0;
  std::uint32_t version = 0;
};

struct ClusterDescription {
  std::string id;                      // 16 bytes.
  std::vector<NodeDescription> nodes;  // In the order of ids, this one among them.
  std::vector<PartitionDescription> partitions;
  std::vector<TransferDescription> transfers;   // To this node.
  std::optional<ArchiveDescription> archive{};  // Nothing: there is none.
  std::vector<NodeId> without_archive{};        // Nodes that write none, although others do.
  std::size_t replicas = kDefaultReplicas;      // Membership::replicas()
  std::uint32_t version = 1;                    // cluster_version.h
  std::optional<FinalizationDescription>
      finalization{};       // Nothing: this release knows no newer version.
  bool is_removed = false;  // The describing node is no longer a member.
};

// Null if it is no member.
inline const NodeDescription* FindNode(const ClusterDescription& cluster, NodeId id) {
  const auto found = std::ranges::find(cluster.nodes, id, &NodeDescription::id);
  return found == cluster.nodes.end() ? nullptr : &*found;
}

}  // namespace quorate::cluster
