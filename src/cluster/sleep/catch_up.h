// CatchUp wakes the sleeping groups that have changed while this node was stopped, or in which
// another node lacks entries. After the node starts, it compares the last LSNs of its closed replicas
// once with each other node, as soon as that node is reachable and neither disk is full.
//
// Poll() is for one thread at a time, and blocks on other nodes. The next call repeats a failed comparison.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "cluster/disk/local_records.h"
#include "cluster/liveness/node_health.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/group_survey.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

class CatchUp {
 public:
  // The referenced objects must outlive the CatchUp.
  struct Deps {
    const NodeStores& stores;
    const LocalRecords& records;
    const PartitionRegistry& registry;
    const Catalog& catalog;
    const NodeHealth& health;
    Repositories& repositories;
    peer::Links& links;
  };

  explicit CatchUp(const Deps& deps) : deps_(deps) {}

  void Register(RpcServer& rpc);

  Status Poll();
  // Returns the groups whose closed replica on this node is missing, has unapplied entries, or has
  // a log that ends at another LSN than that of a voter among `nodes`. Readiness uses this to decide
  // which groups to wake. Safe from any thread. Blocks.
  Result<std::set<PartitionId>> ListDifferent(const std::vector<NodeId>& nodes,
                                              const Groups& groups) const;

 private:
  using Logs = std::map<PartitionId, Lsn>;

  std::map<NodeId, Logs> ListSharedLogs() const;
  Status Compare(NodeId node, const Logs& logs, std::set<PartitionId>& different) const;
  Result<Lsn> FindLast(PartitionId partition) const;

  const Deps deps_;
  std::set<NodeId> compared_;
  std::set<PartitionId> to_wake_;
};

}  // namespace quorate::cluster
