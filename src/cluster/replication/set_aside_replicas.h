// SetAsideReplicas deletes the data that this node has set aside: of a damaged replica, of an old copy of its disk, or of
// a replica that a recovery did not choose. It does so when all replicas of the group serve again.
// A replica that has moved away is set aside only for its LFS files. In each case a voter is offered those first.
//
// Data with changes of references that the group lacks may be the only copy of acknowledged pushes.
// It is kept and reported, until an administrator discards it. Data that a recovery has set aside
// as another history or repository is kept in the same way, without any comparison. The folder of
// kept data becomes a bare repository.
//
// Poll() is for one thread at a time, and blocks on other nodes. The rest is safe from any thread.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/node_table.h"
#include "cluster/partition/group_survey.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/replication/lfs_handover.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

class SetAsideReplicas {
 public:
  // The referenced objects must outlive the SetAsideReplicas.
  struct Deps {
    const NodeEnv& env;
    const NodeStores& stores;
    const DataDirectory& data;
    LocalRecords& records;
    const PartitionRegistry& registry;
    const Catalog& catalog;
    const NodeTable& nodes;
    Repositories& repositories;
    const GroupSurvey& survey;
    peer::Links& links;
  };

  explicit SetAsideReplicas(const Deps& deps) : deps_(deps) {}

  void Register(RpcServer& rpc);

  void Poll();

  // Returns the partitions whose data is kept because a comparison has found changes that the group
  // lacks. RecoveryReport lists the replicas that a recovery did not choose.
  std::vector<PartitionId> ListKept() const;
  // Returns the number of kept replicas: those of ListKept(), and those that a recovery did not
  // choose.
  std::size_t CountKept() const;
  // Lets `node` delete the replicas that it keeps, and returns their number. The node also forgets
  // the differences between a recovery and its plan. Blocks.
  Result<std::size_t> Discard(NodeId node);

 private:
  bool MayDelete(StorageId storage_id);
  Status Delete(StorageId storage_id);
  void ReportUnchosen(StorageId storage_id, const std::string& name);
  bool HasHandedOver(StorageId storage_id, const std::vector<NodeId>& voters);
  bool HasNothingMore(StorageId storage_id, NodeId voter);
  std::set<StorageId> ListKeptStorageIds() const QUORATE_REQUIRES(mutex_);
  Result<std::size_t> DiscardHere();
  std::vector<NodeId> FindVoters(PartitionId partition);
  std::vector<NodeId> WithoutLostVoter(const std::vector<NodeId>& voters) const;
  bool Serves(NodeId node, PartitionId partition);
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;
  LfsHandover handover_{{.env = deps_.env,
                         .data = deps_.data,
                         .records = deps_.records,
                         .registry = deps_.registry,
                         .links = deps_.links}};
  std::optional<Groups> groups_;  // The survey of the groups. Each Poll() makes it at most once.
  std::set<StorageId> reported_;  // The replicas that ReportUnchosen() has reported.

  mutable Mutex mutex_;  // Guards the members below.
  std::set<StorageId> kept_ QUORATE_GUARDED_BY(mutex_);
  std::set<StorageId> discarded_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
