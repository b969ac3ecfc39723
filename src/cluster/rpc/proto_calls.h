// The calls between nodes whose messages are in proto/cluster.proto. calls.h has the older ones.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::cluster::internal {

// Returns whether the other node may lack the call. Only calls that 0.4.0 does not know need this check.
inline bool IsUnknownCall(const Result<std::string>& answer) {
  return !answer && answer.error().code() == Code::kInvalidArgument;
}

template <class Response>
Result<Response> ParseResponse(const Result<std::string>& answer) {
  QUORATE_TRY(answer);
  Response response;
  if (!response.ParseFromString(*answer)) {
    return Error(Code::kInternal, "the answer of another node cannot be read");
  }
  return response;
}

// These two functions convert between ids and a repeated field of a message.
void AddIds(const auto& ids, auto* field) {
  for (const auto id : ids) {
    field->Add(id.value);
  }
}
template <class Id>
std::vector<Id> ReadIds(const auto& field) {
  std::vector<Id> ids;
  for (const std::uint64_t value : field) {
    ids.push_back(Id{value});
  }
  return ids;
}

// Answered with nothing, once the node has applied what the meta partition had committed before the call.
inline constexpr std::string_view kWaitApplied = "wait-applied/1";

// A node sends a BootstrapGroupRequest to the other first members of a new group. Answered with
// nothing, once the replica is open.
inline constexpr std::string_view kBootstrapGroup = "found/2";

// Tells a node that it has sent a damaged file. The request is a PartitionRequest. Answered with
// nothing.
inline constexpr std::string_view kSuspectReplica = "suspect-replica/1";

// A full node sends a PartitionRequest to the voters of a group. Only the leader answers, with a
// ReplicaMeasure.
inline constexpr std::string_view kMeasureLeader = "measure-leader/1";

// A leader sends a ConfirmRemovalRequest to a member of its group. Answer: ConfirmRemovalResponse.
inline constexpr std::string_view kConfirmRemoval = "confirm-removal/1";

// Asks every node for its health, once a second. Answer: HealthReport.
inline constexpr std::string_view kReportHealth = "health/2";

// Announces a ChosenLeader to every node. Answered with nothing.
inline constexpr std::string_view kChooseLeader = "choose-leader/1";

// Asks any node to describe its process. Answer: ProcessDescription.
inline constexpr std::string_view kDescribeProcess = "describe-process/1";

// Any node accepts this call. The program that hosts the node reads the request and makes the
// answer (ProcessProbe).
inline constexpr std::string_view kProbeProcess = "probe-process/1";
inline constexpr std::string_view kDescribeUsage = "describe-usage/1";
inline constexpr std::string_view kRunMirrors = "run-mirrors/1";
inline constexpr std::string_view kFindUserTraces = "find-user-traces/1";
inline constexpr std::string_view kAskLfsBucket = "ask-lfs-bucket/1";

// A leader sends a PartitionRequest to the node of a replica that it is about to remove. Answer:
// ReleaseResponse.
inline constexpr std::string_view kReleaseReplica = "release-replica/1";

// Sends a RemovalReportRequest to any node. Answer: RemovalReport.
inline constexpr std::string_view kDescribeRemoval = "describe-removal/1";

// Asks a node that may have a replica to commit the deletion in the group. The request is a
// PartitionRequest. Answer: DeleteResponse.
inline constexpr std::string_view kDeleteInGroup = "delete-in-group/1";

// Asks a node that may have a replica to wait until the repository is archived. The request is a
// PartitionRequest. Answer: AwaitArchivedResponse.
inline constexpr std::string_view kAwaitArchived = "await-archived/1";

// Sends a CompareRequest to the leader of idle groups. Answer: CompareResponse.
inline constexpr std::string_view kCompareHistories = "compare-histories/1";

// Sends a FindChangesRequest to a member of a group. Answer: FindChangesResponse.
inline constexpr std::string_view kFindChanges = "find-changes/1";

// Sends an OfferLfsFilesRequest to a voter of a group. Answered with nothing, once the voter needs
// none of the files.
inline constexpr std::string_view kOfferLfsFiles = "offer-lfs-files/1";

// Allows a node to delete the former replicas that it keeps for an operator. Answer:
// DiscardResponse.
inline constexpr std::string_view kDiscardKept = "discard-kept/1";

// Sends a CompareLogsRequest to a node that shares groups with the caller. Answer:
// CompareLogsResponse.
inline constexpr std::string_view kCompareLogs = "compare-logs/1";

// The leader of an idle group sends a QuiesceRequest on the channel of its heartbeats. Answered
// with nothing.
inline constexpr std::string_view kQuiesce = "quiesce/1";

}  // namespace quorate::cluster::internal
