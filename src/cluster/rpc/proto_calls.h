// The calls between nodes whose messages are in proto/cluster.proto. calls.h has the older ones.
#pragma once

#include <string>
#include <string_view>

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

// Answered with nothing, once the node has applied what the meta partition had committed before the call.
inline constexpr std::string_view kWaitApplied = "wait-applied/1";

// To the other first members of a new group: a BootstrapGroupRequest. Answered with nothing,
// once the replica is open.
inline constexpr std::string_view kBootstrapGroup = "found/2";

// To a node that has sent a damaged file: a PartitionRequest. Answered with nothing.
inline constexpr std::string_view kSuspectReplica = "suspect-replica/1";

// From a full node to the voters of a group: a PartitionRequest. Only the leader answers, with a ReplicaMeasure.
inline constexpr std::string_view kMeasureLeader = "measure-leader/1";

// From a leader to a member of its group: a ConfirmRemovalRequest. Answer: ConfirmRemovalResponse.
inline constexpr std::string_view kConfirmRemoval = "confirm-removal/1";

// To every node, each second. Answer: HealthReport.
inline constexpr std::string_view kReportHealth = "health/2";

// To every node: a ChosenLeader. Answered with nothing.
inline constexpr std::string_view kChooseLeader = "choose-leader/1";

// To any node, which answers with ProcessDescription.
inline constexpr std::string_view kDescribeProcess = "describe-process/1";

// To any node. The program around it reads the question and makes the answer (ProcessProbe).
inline constexpr std::string_view kProbeProcess = "probe-process/1";
inline constexpr std::string_view kDescribeUsage = "describe-usage/1";
inline constexpr std::string_view kRunMirrors = "run-mirrors/1";
inline constexpr std::string_view kFindUserTraces = "find-user-traces/1";

// From a leader, to the node of a replica that it is about to remove: a PartitionRequest. Answer: ReleaseResponse.
inline constexpr std::string_view kReleaseReplica = "release-replica/1";

// To any node: a RemovalReportRequest. Answer: RemovalReport.
inline constexpr std::string_view kDescribeRemoval = "describe-removal/1";

// To a node that may have a replica: a PartitionRequest. It commits the deletion in the group. Answer: DeleteResponse.
inline constexpr std::string_view kDeleteInGroup = "delete-in-group/1";

// To a node that may have a replica: a PartitionRequest. Answer: AwaitArchivedResponse.
inline constexpr std::string_view kAwaitArchived = "await-archived/1";

// To the leader of idle groups: a CompareRequest. Answer: CompareResponse.
inline constexpr std::string_view kCompareHistories = "compare-histories/1";

// To a member of a group: a FindChangesRequest. Answer: FindChangesResponse.
inline constexpr std::string_view kFindChanges = "find-changes/1";

// To a voter of a group: an OfferLfsFilesRequest. Answered with nothing, once it needs none of the files.
inline constexpr std::string_view kOfferLfsFiles = "offer-lfs-files/1";

// To a node that keeps former replicas for a person: it may delete them. Answer: DiscardResponse.
inline constexpr std::string_view kDiscardKept = "discard-kept/1";

// To a node that shares groups with the caller: a CompareLogsRequest. Answer: CompareLogsResponse.
inline constexpr std::string_view kCompareLogs = "compare-logs/1";

// From the leader of an idle group, on the channel of its heartbeats: a QuiesceRequest. Answered with nothing.
inline constexpr std::string_view kQuiesce = "quiesce/1";

}  // namespace quorate::cluster::internal
