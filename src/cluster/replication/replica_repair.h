// ReplicaRepair replaces damaged replicas of this node by copies from other nodes.
//
// A replica is damaged when it stopped serving because its data cannot be read or does not fit
// together. The other members of its group continue without it, and this node asks them for their
// state:
//
//   one of them serves, and none is damaged ──► copy its state, and set the damaged data aside
//   another one is damaged at the same entry, and no check has stopped this one ──► replace nothing: the entry may be the cause
//   another one is damaged in any other case ──► the lower replica goes first
//
// SetAsideReplicas decides when the damaged data is deleted.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/replication/history_comparison.h"
#include "cluster/replication/replica_provisioner.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

// Returns the state of the replica on another node, or `nullopt` if it cannot be asked now. The
// question wakes a sleeping replica, so that it can answer the next time. Blocks.
std::optional<internal::DescribeReplicaResponse> AskForState(peer::Links& links, NodeId node,
                                                             PartitionId partition);

class ReplicaRepair {
 public:
  // The referenced objects must outlive the ReplicaRepair.
  struct Deps {
    const NodeEnv& env;
    const NodeStores& stores;
    LocalRecords& records;
    const PartitionRegistry& registry;
    Catalog& catalog;
    Repositories& repositories;
    ReplicaProvisioner& provisioner;
    const HistoryComparison& comparison;  // The same thread polls `comparison`.
    peer::Links& links;
  };

  explicit ReplicaRepair(Deps deps) : deps_(deps) {}

  ReplicaRepair(const ReplicaRepair&) = delete;
  ReplicaRepair& operator=(const ReplicaRepair&) = delete;

  // Looks for damaged replicas. Must be called periodically, by one thread at a time. Blocks on
  // other nodes.
  Status Poll();

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  Result<std::string> Describe(const std::string& request);
  Status Repair(const std::string& name, PartitionId partition);
  Result<Lsn> AppliedAt(PartitionId partition) const;
  const Deps deps_;
  // Only Poll() uses the members below.
  std::map<PartitionId, Lsn> leaders_applied_;  // The leaders' positions at the last call.
  std::set<PartitionId> reported_;              // The partitions that need an administrator.
};

}  // namespace quorate::cluster
