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
Result<Json> RemoveNode(Request& request);
Result<Json> KeepNode(Request& request);
Result<Json> DrainNode(Request& request);
Result<Json> EndDrain(Request& request);
Result<Json> ReplaceNode(Request& request);
Result<Json> DiscardKept(Request& request);

}  // namespace quorate::http
