// The calls that other members make to an open replica: forwarded commits, packs, and a change of the leader.
#pragma once

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

// `env.remote` and `registry` outlive the calls.
void RegisterPartitionCalls(RpcServer& rpc, const NodeEnv& env, const PartitionRegistry& registry);

// Has `leader`, on another node, make `to` the leader of its group. Blocks.
Status AskToTransferLeadership(peer::Links& links, PartitionId partition, ReplicaId leader,
                               ReplicaId to);

// Tells `source` that a file of its replica has arrived damaged.
void ReportDamage(peer::Links& links, NodeId source, PartitionId partition);

}  // namespace quorate::cluster
