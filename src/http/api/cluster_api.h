// The cluster: its nodes, its partitions, and their leaders (docs/openapi.yaml).
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Result<Json> ShowCluster(Request& request);
// A node that serves has a cluster. WaitingServer answers for one that has none.
Result<Json> ReportInitialized(Request& request);
Result<Json> TransferLeadership(Request& request);
Result<Json> MoveReplica(Request& request);
Result<Json> SetReplicas(Request& request);
Result<Json> Finalize(Request& request);
Result<Json> ShowRecovery(Request& request);
Result<Json> BeginRecovery(Request& request);
Result<Json> ShowRecoveryResult(Request& request);
Result<Json> ShowNode(Request& request);
Result<Json> ShowRoom(Request& request);
Result<Json> DiscardKept(Request& request);

// Both call a member of cluster::ClusterAdmin for the node in the path.
Result<Json> ChangeNodeWith(const Request& request,
                            Status (cluster::ClusterAdmin::*change)(NodeId));
template <auto kChange>
Result<Json> ChangeNode(Request& request) {
  return ChangeNodeWith(request, kChange);
}

}  // namespace quorate::http
