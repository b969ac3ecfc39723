// GroupDeletion deletes a repository of a cluster. The deletion is first an entry of the repository's own group, which
// refuses everything from then on. Only then does the name become free, so a name never has two groups that accept pushes.
//
// If the node fails between the two steps, the group's leader frees the name (UnfinishedNames).
// Safe from any thread.
#pragma once

#include <string>

#include "cluster/common/repository.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/node_table.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

class GroupDeletion {
 public:
  // The referenced objects must outlive the GroupDeletion.
  struct Deps {
    NodeId self;
    const NodeEnv& env;
    const NodeStores& stores;
    const LocalRecords& records;
    txn::TransactionManager& meta;
    const Catalog& catalog;
    const NodeTable& nodes;
    Repositories& repositories;
    peer::Links& links;
    RpcServer& rpc;
  };

  explicit GroupDeletion(const Deps& deps) : deps_(deps) {}

  void Register(RpcServer& rpc);

  // Implements RepositoryManager::Delete(). `name` is used in error messages.
  void Delete(std::string name, PartitionId partition, WithoutMajority without_majority,
              Callback<Status> done);

 private:
  Status DeleteNow(const std::string& name, PartitionId meant, WithoutMajority without_majority);
  Status Commit(PartitionId partition);
  Result<bool> CommitAt(NodeId node, PartitionId partition);
  Result<bool> CommitHere(PartitionId partition);
  bool DecidesAlone(PartitionId partition) const;
  Status FreeName(const std::string& name, PartitionId partition);

  const Deps deps_;
};

}  // namespace quorate::cluster
