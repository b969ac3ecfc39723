// This file handles the calls that other members make to an open replica: forwarded commits, copies
// of packs, and transfers of the leadership.
#pragma once

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

// `env.remote` and `registry` must outlive the calls.
void RegisterPartitionCalls(RpcServer& rpc, const NodeEnv& env, const PartitionRegistry& registry);

// Asks `leader`, which is on another node, to transfer the leadership of its group to `to`. Blocks.
Status AskToTransferLeadership(peer::Links& links, PartitionId partition, ReplicaId leader,
                               ReplicaId to);

// Makes a call whose request is a DropReplicaRequest, and ignores the answer.
void SendAboutReplica(peer::Links& links, NodeId to, std::string_view method, PartitionId partition,
                      ReplicaId replica);

// Reports to `source` that a file of its replica has arrived damaged.
void ReportDamage(peer::Links& links, NodeId source, PartitionId partition);

}  // namespace quorate::cluster
