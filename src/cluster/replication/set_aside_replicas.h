// SetAsideReplicas deletes the data that this node has set aside: of a damaged replica, of an old copy of its disk, or of
// a replica that a recovery did not choose. It does so when all replicas of the group serve again.
// A replica that has moved away is set aside only for its LFS files. In each case a voter is offered those first.
//
// Data with changes of references that the group lacks may be the only copy of acknowledged pushes. It is kept and
// reported, until an administrator discards it. So is whatever a recovery has set aside as another history or repository,
// without any comparison. Its folder becomes a bare repository.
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
  // All outlive it.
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

  // Those in which a comparison has found changes that the group lacks. RecoveryReport has what a recovery did not choose.
  std::vector<PartitionId> ListKept() const;
  // Both kinds.
  std::size_t CountKept() const;
  // Lets `node` delete what it keeps. Returns how many replicas these are. The node also forgets the differences
  // between a recovery and its plan. Blocks.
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
  std::optional<Groups> groups_;  // Asked for once in each Poll(), if at all.
  std::set<StorageId> reported_;  // By ReportUnchosen().

  mutable Mutex mutex_;  // Guards what follows.
  std::set<StorageId> kept_ QUORATE_GUARDED_BY(mutex_);
  std::set<StorageId> discarded_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
