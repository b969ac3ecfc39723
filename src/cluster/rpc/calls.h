// The messages between nodes: the messages of Raft groups, and named calls.
//
// A call needs a new name when its struct changes (base/fields.h).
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
#include "objects/store_source.h"
#include "peer/links.h"
#include "raft/transport.h"

namespace quorate::cluster::internal {

// One message between the replicas of a group.
struct GroupMessage {
  // The position of a checkpoint is sent only with `is_checkpoint`.
  raft::Message message;
  // RollbackDetector::durable() of the sender. It is sent only without `is_checkpoint`.
  std::uint64_t durable = 0;
};

// Asks any node, even one that is starting, for the addresses at which it reaches the others.
// Answer: Addresses.
inline constexpr std::string_view kAddresses = "addresses/1";
using Addresses = std::vector<std::pair<NodeId, std::string>>;

// A joining node sends this to a node of which it knows only the address. Answer: JoinResponse.
inline constexpr std::string_view kJoin = peer::kJoinMethod;
struct JoinRequest {
  std::uint64_t incarnation = 0;  // Repeating the call with the same one returns the same node id.
  std::string peer_address;
  std::string http_address;
};
// A read replica sends this request, which adds its NodeOptions::hold.
using ReadReplicaJoinRequest = std::pair<JoinRequest, std::vector<std::string>>;
struct JoinResponse {
  std::string cluster;
  NodeId node;
  // The addresses of all nodes.
  Addresses addresses;
};

// Reports to each other node what the calling process has written. RollbackDetector defines the
// answers.
inline constexpr std::string_view kWritten = "written/1";
struct WrittenRequest {
  std::uint64_t run = 0;
  std::uint64_t begun_at = 0;
  std::uint64_t synced = 0;
};

// A node sends this to the author of a rollback report against it. The request has the ids of the
// caller and of the nodes that accept the caller. RollbackFencing defines the answers.
inline constexpr std::string_view kFenceLearner = "overrule/1";

// Forwards a transaction that was staged elsewhere to the node that leads its group. Answer: the
// result of txn::TransactionManager::CommitForwarded().
inline constexpr std::string_view kCommit = "commit/1";
struct CommitRequest {
  PartitionId partition;
  ReplicaId leader;
  std::string transaction;
};

// Asks a member of a group to copy the available part of LFS files that the caller is still
// receiving. The answer is ignored.
inline constexpr std::string_view kTakeArrivingLfsFiles = "take-arriving-lfs-files/1";
// Tells a member that the caller has these lost LFS files again. The member answers with nothing
// once it has them intact.
inline constexpr std::string_view kRepairLfsFiles = "mend-lfs-files/1";
struct TakePacksRequest {
  PartitionId partition;
  std::vector<std::string> digests;
};

// The calls of LiveRecovery, in their order. A recovery has the id of the cluster to which it leads.
inline constexpr std::string_view kRecoverHold = "recover-hold/1";
// Answer: EncodeSummary().
inline constexpr std::string_view kRecoverSummary = "recover-summary/1";
// The request is the result of EncodeRecovery().
inline constexpr std::string_view kRecoverStore = "recover-store/1";
// The request is the result of EncodeRecovery().
inline constexpr std::string_view kRecoverContinue = "recover-go-on/1";
// The request is the recovery's id. An empty id only releases the hold.
inline constexpr std::string_view kRecoverDrop = "recover-drop/1";
// The request is the recovery's id.
inline constexpr std::string_view kRecoverOutcome = "recover-outcome/1";
// Asks a node for the result of its last recovery. Answer: RecoveryReport.
inline constexpr std::string_view kDescribeRecovery = "describe-recovery/1";

// A node sends this to the other first members of a fork, and to all nodes after a deletion.
// Answered with nothing, once the replica exists. Below cluster version 4, a node of 0.4.0 makes
// this call for every new group.
inline constexpr std::string_view kBootstrap = "found/1";
using BootstrapRequest = std::string;  // The name of the repository.

// A member that lacks entries of the log asks for the state of the partition.
inline constexpr std::string_view kOpenCheckpoint = "open-checkpoint/2";
struct OpenCheckpointRequest {
  PartitionId partition;
  // A random number. Repeating it keeps the caller's place in the queue.
  std::uint64_t ticket = 0;
  // True if the caller's replica is closed and lost. The checkpoint must then have every entry that
  // the replica can have acknowledged, which only the leader can guarantee.
  bool complete = false;
};
struct OpenCheckpointResponse {
  // Identifies the checkpoint in the following calls. It is 0 while other callers are being served,
  // and the caller then asks again soon.
  std::uint64_t checkpoint = 0;
  Lsn lsn;
  Term term;
  std::string conf_state;  // The members, as of `lsn`.
  // The names are paths below the directory of the objects.
  std::vector<objects::StoredFile> files;
};
// Runs objects::ObjectSource::Pack(). The caller reads the resulting files like those of the
// checkpoint.
inline constexpr std::string_view kPackObjects = "pack-objects/1";
struct PackObjectsRequest {
  std::uint64_t checkpoint = 0;
  std::string names;
};
using PackObjectsResponse = std::vector<objects::StoredFile>;
inline constexpr std::string_view kCloseCheckpoint = "close-checkpoint/1";
using CloseCheckpointRequest = std::uint64_t;  // The checkpoint.

// A node with a damaged replica asks the other members of the group for the state of theirs. A
// sleeping group wakes.
inline constexpr std::string_view kDescribeReplica = "describe-replica/1";
using DescribeReplicaRequest = PartitionId;
struct DescribeReplicaResponse {
  bool open = false;
  bool leading = false;
  bool damaged = false;
  Lsn applied;
};

// The leader tells a node whose replica is no longer a member of the group to remove its data.
inline constexpr std::string_view kDropReplica = "drop-replica/1";
struct DropReplicaRequest {
  PartitionId partition;
  ReplicaId replica;
};

// The leader of an idle group asks a member whether its replica has everything up to `applied`, and
// has no clients. With `close`, the member closes the replica. Answered with nothing.
inline constexpr std::string_view kSleep = "sleep/1";
// Replaces kSleep when a node has too many open repositories. Only the most recent clients count.
inline constexpr std::string_view kSleepEarly = "sleep-early/1";
// A node with too many open repositories asks the leader to put the group to sleep now. Only
// `partition` is used.
inline constexpr std::string_view kAskForSleep = "ask-for-sleep/1";
struct SleepRequest {
  PartitionId partition;
  Lsn applied;
  bool close = false;
};

// Asks the members of a fork's group to share the origin's objects (ObjectTasks). Answered with
// nothing, once that is done.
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
  // The ids of the LFS files, in hexadecimal.
  std::vector<std::string> ids;
};
// The request is a proto::PartitionRequest. Answered with nothing, once the replica has packs of
// its own.
inline constexpr std::string_view kUnshareObjects = "unshare-objects/1";
inline constexpr std::string_view kEraseObjects = "erase-objects/1";
struct EraseObjectsRequest {
  PartitionId partition;
  Lsn entry;
};

// Asks a member of a group to check the objects of its replica, which may take hours. Answer:
// CheckReplicaResponse.
inline constexpr std::string_view kCheckReplica = "check-replica/1";
using CheckReplicaRequest = PartitionId;
struct CheckReplicaResponse {
  objects::FsckReport objects;
  Lsn lsn;
  // A digest of the references at `lsn`.
  std::string references;
};
// Stops a kCheckReplica whose caller has gone. Answered with nothing.
inline constexpr std::string_view kStopCheck = "stop-check/1";
// Tells a member whose check found damage to stop serving the replica, so that it is replaced.
// Answered with nothing.
inline constexpr std::string_view kGiveUpReplica = "give-up-replica/1";

using DescribeRequest = std::vector<PartitionId>;
// Asks any node for all that the status needs. The request is an empty DescribeRequest. Answer:
// EncodeWholeReport() in cluster_status.h.
inline constexpr std::string_view kDescribeNode = "describe-node/1";
// Asks any node about the partitions in a DescribeRequest. Answer: a GroupReport for each of them
// that has a replica there.
inline constexpr std::string_view kDescribeGroups = "describe-groups/1";
// Asks any node for its irregular groups. The request and the answer are each a
// proto::IrregularGroups.
inline constexpr std::string_view kListIrregularGroups = "list-irregular-groups/1";

// Asks whether a group has removed a replica. The caller is the replica's node, or a member that
// was asked. The leader reacts with kDropReplica. A member whose group sleeps wakes it, and the
// node asks again. The request is a DropReplicaRequest. Answered with nothing.
inline constexpr std::string_view kAmIRemoved = "am-i-removed/1";

// A node that was asked for a replica which it has deleted tells the leader of the group. If the
// group still counts on that replica, it gets another one. The request is a DropReplicaRequest.
// Answered with nothing.
inline constexpr std::string_view kReplicaIsGone = "replica-is-gone/1";

// A node tells the leader of a group that it has no space for the replica that it should copy. The
// request is a DropReplicaRequest. Answered with nothing.
inline constexpr std::string_view kNoRoomForReplica = "no-room-for-replica/1";

// Asks any node about a list of partitions. Answer: a SurveyedGroup (group_survey.h) for each one
// that the node knows.
inline constexpr std::string_view kSurveyGroups = "list-groups/2";

// Asks a node which groups are open, or have changed since a ChangeCursor. Answer: ChangedGroups
// (changed_groups.h).
inline constexpr std::string_view kListChangedGroups = "list-changed-groups/1";

// Asks a node how much data it has, and how much more it can take. Answer: a NodeSpace
// (node_capacity.h).
inline constexpr std::string_view kFreeSpace = "room/1";

// The balancer sends this to all members of a group, and repeats it until the move is done. The
// member that leads moves a replica if the group is intact. Answered with nothing.
inline constexpr std::string_view kMoveReplica = "move-replica/1";
struct MoveReplicaRequest {
  PartitionId partition;
  NodeId from;
  NodeId to;
};

// The balancer asks the leader of a group to hand the leadership to another node. The call fails
// with kUnavailable while the leader is receiving a large push. Answered with nothing.
inline constexpr std::string_view kMoveLeader = "move-leader/1";
struct MoveLeaderRequest {
  PartitionId partition;
  NodeId to;
};

// Asks a node for the newest cluster version that it understands. Answer: a decimal number.
inline constexpr std::string_view kVersion = "version/1";

// Asks a node for the bytes of its replicas that have a quota. Answer: proto::UsageReport.
inline constexpr std::string_view kReportUsage = "report-usage/1";

// Asks a leaving node for the number of groups of which it is still a member. Answer: a decimal
// number.
inline constexpr std::string_view kCountReplicas = "count-replicas/1";
// With this request, kCountReplicas does not count the meta partition.
inline constexpr std::string_view kOfRepositories = "repositories";

// Tells a leaving node without replicas that it is now removed. It hears nothing from the cluster
// afterwards.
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
  static void Visit(auto& archive, auto& sent) {
    auto& message = sent.message;
    archive(message.partition, message.from, message.to, message.truncated, message.is_checkpoint);
    if (message.is_checkpoint) {
      archive(message.checkpoint.lsn);
    } else {
      archive(sent.durable);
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
struct Fields<cluster::internal::OpenCheckpointRequest> {
  static void Visit(auto& archive, auto& call) {
    archive(call.partition, call.ticket, call.complete);
  }
};
template <>
struct Fields<objects::StoredFile> {
  static void Visit(auto& archive, auto& file) { archive(file.name, file.size); }
};
template <>
struct Fields<cluster::internal::OpenCheckpointResponse> {
  static void Visit(auto& archive, auto& answer) {
    archive(answer.checkpoint, answer.lsn, answer.term, answer.conf_state, answer.files);
  }
};
template <>
struct Fields<objects::ObjectSource::Comparison> {
  static void Visit(auto& archive, auto& answer) { archive(answer.objects, answer.names); }
};
template <>
struct Fields<cluster::internal::PackObjectsRequest> {
  static void Visit(auto& archive, auto& call) { archive(call.checkpoint, call.names); }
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
