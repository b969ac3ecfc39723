// Departures completes the removal of nodes. It runs on the node that leads the catalog. A node
// that leaves loses its replicas of repositories first, then its replica of the catalog, and then
// it is removed. Safe from any thread.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/placement/node_commands.h"
#include "cluster/rpc/rpc_server.h"

namespace quorate::cluster {

class Departures {
 public:
  // The referenced objects must outlive the Departures.
  struct Deps {
    const NodeEnv& env;
    const NodeStores& stores;
    const LocalRecords& records;
    const PartitionRegistry& registry;
    const Catalog& catalog;
    NodeTable& nodes;
    txn::TransactionManager& meta;
    const NodeRoles& roles;
    NodeCommands& commands;
    const GroupSurvey& survey;
    peer::Links& links;
    std::function<std::chrono::milliseconds()> leave_notice;  // See NodeOptions::leave_notice.
  };
  explicit Departures(const Deps& deps) : deps_(deps) {}

  // Must be called periodically, on one thread. Blocks.
  void Poll();
  // Returns whether the node is leaving, and has no replica left but that of the catalog.
  bool IsEmptied(NodeId node) const;

  // Lists the data that keeps this node from leaving the catalog.
  struct Remains {
    // The replicas that are members of their groups, the closed replicas, and the former members
    // that may have LFS files.
    std::vector<PartitionId> replicas;
    std::vector<StorageId> lfs_folders;  // The folders of replicas that have moved.
  };
  Remains ListRemains() const;  // Blocks on the store.
  // Returns whether this node must still report itself as not ready for a while before it leaves
  // the catalog.
  bool OwesNotice();

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  void FinishLeaving(const NodesForReplicas& nodes);
  void TakeBack();
  bool HasMemberOfMeta(NodeId node) const;
  bool IsEmpty(NodeId node);
  std::size_t CountReplicas(bool with_meta) const;

  const Deps deps_;

  mutable Mutex mutex_;
  // The time since which this node has been leaving.
  std::optional<std::chrono::nanoseconds> leaves_since_ QUORATE_GUARDED_BY(mutex_);
  std::set<NodeId> emptied_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
