// What nodes say to one another: messages of Raft groups, and calls by name.
//
// A changed struct needs another name of its call (base/fields.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/fields.h"
#include "base/ids.h"
#include "objects/fsck.h"
#include "peer/links.h"

namespace quorate::cluster::internal {

// One message between the replicas of a group.
struct GroupMessage {
  PartitionId partition;
  ReplicaId from;
  ReplicaId to;
  Lsn truncated;
  bool is_checkpoint = false;
  Position checkpoint;        // Only with `is_checkpoint`.
  std::uint64_t durable = 0;  // Only without: RollbackDetector::durable().
  std::string bytes;
};

// To any node, also one that is starting: where it reaches the others. Answer: Addresses.
inline constexpr std::string_view kAddresses = "addresses/1";
using Addresses = std::vector<std::pair<NodeId, std::string>>;

// To a node of which a newcomer knows only the address. Answer: JoinResponse.
inline constexpr std::string_view kJoin = peer::kJoinMethod;
struct JoinRequest {
  std::uint64_t incarnation = 0;  // Repeating the call with the same one returns the same node id.
  std::string peer_address;
  std::string http_address;
};
// From a read replica, with its NodeOptions::hold.
using ReadReplicaJoinRequest = std::pair<JoinRequest, std::vector<std::string>>;
struct JoinResponse {
  std::string cluster;
  NodeId node;
  Addresses addresses;  // Of all nodes.
};

// To each other node: what the calling process has written (RollbackDetector, which has the answers).
inline constexpr std::string_view kWritten = "written/1";
struct WrittenRequest {
  std::uint64_t run = 0;
  std::uint64_t begun_at = 0;
  std::uint64_t synced = 0;
};

// To a node that has objected to that: the ids of the caller and of the nodes that accept it (RollbackFencing, which has the answers).
inline constexpr std::string_view kFenceLearner = "overrule/1";

// To the node that leads a group: a transaction that was staged elsewhere. Answer: that of
// txn::TransactionManager::CommitForwarded().
inline constexpr std::string_view kCommit = "commit/1";
struct CommitRequest {
  PartitionId partition;
  ReplicaId leader;
  std::string transaction;
};

// To a member of a group: the caller still receives these LFS files, and the member should copy what is there. The answer means nothing.
inline constexpr std::string_view kTakeArrivingLfsFiles = "take-arriving-lfs-files/1";
// The caller has these LFS files again after their loss. Answered with nothing, once the member has them intact.
inline constexpr std::string_view kRepairLfsFiles = "mend-lfs-files/1";
struct TakePacksRequest {
  PartitionId partition;
  std::vector<std::string> digests;
};

// The calls of LiveRecovery, in their order. A recovery has the id of the cluster to which it leads.
inline constexpr std::string_view kRecoverHold = "recover-hold/1";
inline constexpr std::string_view kRecoverSummary =
    "recover-summary/1";                                                 // Answer: EncodeSummary().
inline constexpr std::string_view kRecoverStore = "recover-store/1";     // EncodeRecovery()
inline constexpr std::string_view kRecoverContinue = "recover-go-on/1";  // EncodeRecovery()
inline constexpr std::string_view kRecoverDrop = "recover-drop/1";  // The id; empty: only hold.
inline constexpr std::string_view kRecoverOutcome = "recover-outcome/1";  // The id.
// Afterwards. Answer: RecoveryReport.
inline constexpr std::string_view kDescribeRecovery = "describe-recovery/1";

// To the other first members of a fork, and to all nodes after a deletion. Answered with nothing, once the replica exists.
// Below cluster version 4, a node of 0.4.0 makes this call for every new group.
inline constexpr std::string_view kBootstrap = "found/1";
struct BootstrapRequest {
  std::string repository;
};

// The state of a partition, for a member that lacks entries of the log.
inline constexpr std::string_view kOpenCheckpoint = "open-checkpoint/2";
struct OpenCheckpointRequest {
  PartitionId partition;
  std::uint64_t ticket = 0;  // Random. The same one keeps the caller's place in the line.
  // The caller's replica is closed, and lost: the checkpoint has every entry that it can have
  // acknowledged. Only the leader can say that.
  bool complete = false;
};
struct CheckpointFile {
  std::string name;  // Below the directory of the objects.
  std::uint64_t size = 0;
};
struct OpenCheckpointResponse {
  // Names it in the calls that follow. 0: others are being served. The caller asks again soon.
  std::uint64_t checkpoint = 0;
  Lsn lsn;
  Term term;
  std::string conf_state;  // The members, as of `lsn`.
  std::vector<CheckpointFile> files;
};
// One range in the answer to kCompareRanges.
struct CompareObjectsResponse {
  std::uint64_t objects = 0;
  std::string names;
};
// objects::ObjectSource::Pack(). The files are read as those of the checkpoint.
inline constexpr std::string_view kPackObjects = "pack-objects/1";
struct PackObjectsRequest {
  std::uint64_t checkpoint = 0;
  std::string names;
};
struct PackObjectsResponse {
  std::vector<CheckpointFile> files;
};
inline constexpr std::string_view kCloseCheckpoint = "close-checkpoint/1";
struct CloseCheckpointRequest {
  std::uint64_t checkpoint = 0;
};

// To the other members of a group in which the caller has a damaged replica: how are theirs? If the
// group sleeps, it wakes.
inline constexpr std::string_view kDescribeReplica = "describe-replica/1";
struct DescribeReplicaRequest {
  PartitionId partition;
};
struct DescribeReplicaResponse {
  bool open = false;
  bool leading = false;
  bool damaged = false;
  Lsn applied;
};

// To a node whose replica is no longer a member of its group, from the leader: it removes its data.
inline constexpr std::string_view kDropReplica = "drop-replica/1";
struct DropReplicaRequest {
  PartitionId partition;
  ReplicaId replica;
};

// To a member of a group that nobody uses, from its leader: whether the replica has everything up to
// `applied`, and no clients. With `close` it is closed. Answered with nothing.
inline constexpr std::string_view kSleep = "sleep/1";
// The same when a node has too many open repositories: only the clients of the last moments count.
inline constexpr std::string_view kSleepEarly = "sleep-early/1";
// To the leader, from such a node: put the group to sleep now. Only `partition` counts.
inline constexpr std::string_view kAskForSleep = "ask-for-sleep/1";
struct SleepRequest {
  PartitionId partition;
  Lsn applied;
  bool close = false;
};

// To the members of a fork's group (ObjectTasks). Answered with nothing, once it is done.
inline constexpr std::string_view kShareObjects = "share-objects/1";
struct ShareObjectsRequest {
  PartitionId origin;
  Lsn lsn;
  PartitionId fork;
};
inline constexpr std::string_view kShareLfsFiles = "share-lfs-files/1";
struct ShareLfsFilesRequest {
  PartitionId origin;
  PartitionId fork;
  std::vector<std::string> ids;  // Hexadecimal.
};
// proto::PartitionRequest. Answered with nothing, once the replica has packs of its own.
inline constexpr std::string_view kUnshareObjects = "unshare-objects/1";
inline constexpr std::string_view kEraseObjects = "erase-objects/1";
struct EraseObjectsRequest {
  PartitionId partition;
  Lsn entry;
};

// To a member of a group: check the objects of your replica. Answer: CheckReplicaResponse. May take hours.
inline constexpr std::string_view kCheckReplica = "check-replica/1";
struct CheckReplicaRequest {
  PartitionId partition;
};
struct CheckReplicaResponse {
  objects::FsckReport objects;
  Lsn lsn;
  std::string references;  // A digest of what they are at `lsn`.
};
// The caller of that check has gone. Answered with nothing.
inline constexpr std::string_view kStopCheck = "stop-check/1";
// To a member whose check found damage: stop serving the replica, so that it is replaced. Answered with nothing.
inline constexpr std::string_view kGiveUpReplica = "give-up-replica/1";

struct DescribeRequest {
  std::vector<PartitionId> partitions;
};
// To any node: an empty DescribeRequest. Answer: all that the status needs (EncodeWholeReport() in cluster_status.h).
inline constexpr std::string_view kDescribeNode = "describe-node/1";
// To any node: a DescribeRequest. Answer: a GroupReport for each of these partitions that has a replica there.
inline constexpr std::string_view kDescribeGroups = "describe-groups/1";
// To any node: a proto::IrregularGroups, and so is the answer.
inline constexpr std::string_view kListIrregularGroups = "list-irregular-groups/1";

// About a replica that its group may have removed, from its node or from a member that was asked: the leader
// answers with kDropReplica. A member whose group sleeps wakes it, and the node asks again. The request is a
// DropReplicaRequest; answered with nothing.
inline constexpr std::string_view kAmIRemoved = "am-i-removed/1";

// To the leader of a group, from a node that was asked for the replica and has deleted it: if the group counts on it
// still, it gets another one. The request is a DropReplicaRequest; answered with nothing.
inline constexpr std::string_view kReplicaIsGone = "replica-is-gone/1";

// To the leader of a group, from a node that has no room for the replica that it should copy. The request is a
// DropReplicaRequest; answered with nothing.
inline constexpr std::string_view kNoRoomForReplica = "no-room-for-replica/1";

// To any node: a list of partitions. Answer: a SurveyedGroup (group_survey.h) for each one that the node knows.
inline constexpr std::string_view kSurveyGroups = "list-groups/2";

// Which groups are open, or have changed since a ChangeCursor. Answer: ChangedGroups (changed_groups.h).
inline constexpr std::string_view kListChangedGroups = "list-changed-groups/1";

// How much data the node has, and how much more it can take. Answer: a NodeSpace (node_capacity.h).
inline constexpr std::string_view kFreeSpace = "room/1";

// To all members of a group, for balance: whichever leads moves a replica, if the group is intact. Repeated
// until it is done. Answered with nothing.
inline constexpr std::string_view kMoveReplica = "move-replica/1";
struct MoveReplicaRequest {
  PartitionId partition;
  NodeId from;
  NodeId to;
};

// To the leader of a group, for balance: another node should lead it. kUnavailable: a large push is
// arriving here. Answered with nothing.
inline constexpr std::string_view kMoveLeader = "move-leader/1";
struct MoveLeaderRequest {
  PartitionId partition;
  NodeId to;
};

// Asks a node for the newest cluster version that it understands. Answer: a decimal number.
inline constexpr std::string_view kVersion = "version/1";

// Asks a node for the bytes of its replicas that have a quota. Answer: proto::UsageReport.
inline constexpr std::string_view kReportUsage = "report-usage/1";

// To a node that leaves: of how many groups it is still a member. Answer: a decimal number.
inline constexpr std::string_view kCountReplicas = "count-replicas/1";
// As its request: the meta partition does not count.
inline constexpr std::string_view kOfRepositories = "repositories";

// To that node, once it has none: it is removed now. It hears nothing of the cluster after that.
inline constexpr std::string_view kRemoved = "removed/1";

// Asks a node to make `replica` the leader of a group that it leads. Answered with nothing.
inline constexpr std::string_view kTransferLeadership = "transfer-leadership/1";
struct TransferLeadershipRequest {
  PartitionId partition;
  ReplicaId to;
};

}  // namespace quorate::cluster::internal

namespace quorate {

template <>
struct Fields<cluster::internal::GroupMessage> {
  static void Visit(auto& archive, auto& message) {
    archive(message.partition, message.from, message.to, message.truncated, message.is_checkpoint);
    if (message.is_checkpoint) {
      archive(message.checkpoint.lsn);
    } else {
      archive(message.durable);
    }
    archive(message.checkpoint.term, message.bytes);
  }
};
template <>
struct Fields<cluster::internal::JoinRequest> {
  static void Visit(auto& archive, auto& call) {
    archive(call.incarnation, call.peer_address, call.http_address);
  }
};
template <>
struct Fields<cluster::internal::JoinResponse> {
  static void Visit(auto& archive, auto& answer) {
    archive(answer.cluster, answer.node, answer.addresses);
  }
};
template <>
struct Fields<cluster::internal::WrittenRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.run, call.begun_at, call.synced); }
};
template <>
struct Fields<cluster::internal::CommitRequest> {
  static void Visit(auto& archive, auto& call) {
    archive(call.partition, call.leader, call.transaction);
  }
};
template <>
struct Fields<cluster::internal::TakePacksRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.partition, call.digests); }
};
template <>
struct Fields<cluster::internal::BootstrapRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.repository); }
};
template <>
struct Fields<cluster::internal::OpenCheckpointRequest> {
  static void Visit(auto& archive, auto& call) {
    archive(call.partition, call.ticket, call.complete);
  }
};
template <>
struct Fields<cluster::internal::CheckpointFile> {
  static void Visit(auto& archive, auto& file) { archive(file.name, file.size); }
};
template <>
struct Fields<cluster::internal::OpenCheckpointResponse> {
  static void Visit(auto& archive, auto& answer) {
    archive(answer.checkpoint, answer.lsn, answer.term, answer.conf_state, answer.files);
  }
};
template <>
struct Fields<cluster::internal::CompareObjectsResponse> {
  static void Visit(auto& archive, auto& answer) { archive(answer.objects, answer.names); }
};
template <>
struct Fields<cluster::internal::PackObjectsRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.checkpoint, call.names); }
};
template <>
struct Fields<cluster::internal::PackObjectsResponse> {
  static void Visit(auto& archive, auto& answer) { archive(answer.files); }
};
template <>
struct Fields<cluster::internal::CloseCheckpointRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.checkpoint); }
};
template <>
struct Fields<cluster::internal::DescribeReplicaRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.partition); }
};
template <>
struct Fields<cluster::internal::DescribeReplicaResponse> {
  static void Visit(auto& archive, auto& answer) {
    archive(answer.open, answer.leading, answer.damaged, answer.applied);
  }
};
template <>
struct Fields<cluster::internal::SleepRequest> {
  static void Visit(auto& archive, auto& call) {
    archive(call.partition, call.applied, call.close);
  }
};
template <>
struct Fields<cluster::internal::DescribeRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.partitions); }
};
template <>
struct Fields<cluster::internal::ShareObjectsRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.origin, call.lsn, call.fork); }
};
template <>
struct Fields<cluster::internal::ShareLfsFilesRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.origin, call.fork, call.ids); }
};
template <>
struct Fields<cluster::internal::EraseObjectsRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.partition, call.entry); }
};
template <>
struct Fields<objects::Damage> {
  static void Visit(auto& archive, auto& damage) {
    archive(damage.kind, damage.name, damage.reason);
  }
};
template <>
struct Fields<objects::FsckReport> {
  static void Visit(auto& archive, auto& report) {
    archive(report.packs, report.objects, report.found, report.damages, report.incomplete);
  }
};
template <>
struct Fields<cluster::internal::CheckReplicaRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.partition); }
};
template <>
struct Fields<cluster::internal::CheckReplicaResponse> {
  static void Visit(auto& archive, auto& answer) {
    archive(answer.objects, answer.lsn, answer.references);
  }
};
template <>
struct Fields<cluster::internal::DropReplicaRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.partition, call.replica); }
};
template <>
struct Fields<cluster::internal::MoveReplicaRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.partition, call.from, call.to); }
};
template <>
struct Fields<cluster::internal::MoveLeaderRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.partition, call.to); }
};
template <>
struct Fields<cluster::internal::TransferLeadershipRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.partition, call.to); }
};

}  // namespace quorate
