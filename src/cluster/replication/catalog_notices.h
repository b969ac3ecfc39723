// CatalogNotices notifies other nodes of a change of the catalog and waits for them, so that a
// client which goes to another node next finds the change there. A node that misses a notice learns
// it from the log.
//
// Safe from any thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cluster/common/node_env.h"
#include "cluster/liveness/node_health.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/node_table.h"
#include "cluster/replication/replica_provisioner.h"
#include "cluster/rpc/rpc_server.h"

namespace quorate::cluster {

class CatalogNotices {
 public:
  // The referenced objects must outlive the CatalogNotices.
  struct Deps {
    NodeId self;
    const NodeEnv& env;
    txn::TransactionManager& meta;
    const Catalog& catalog;
    const NodeTable& nodes;
    const NodeHealth& health;
    ReplicaProvisioner& provisioner;
    peer::Links& links;
    TaskGroup& tasks;
  };

  explicit CatalogNotices(const Deps& deps) : deps_(deps) {}

  CatalogNotices(const CatalogNotices&) = delete;
  CatalogNotices& operator=(const CatalogNotices&) = delete;

  void Register(RpcServer& rpc);

  // Asks the other first members of a new group to create their replicas, and runs `done` at once.
  // For a fork, `done` waits until a majority has replicas, or every call has ended or timed out.
  void BootstrapOnPeers(const std::string& name, const CatalogRecord& record, Callback<> done);
  // Runs `done` when all nodes that can be reached have seen that the repository is deleted, so
  // that none of them serves it any more. A node whose disk hangs is left out. `done` also runs if
  // calls fail or time out.
  void DeletedElsewhere(const std::string& name, Callback<> done);
  // Returns once all nodes that can be reached have applied what was committed to the meta
  // partition before this call. The result lists the nodes that have not confirmed this. Blocks.
  std::vector<NodeId> ShareCatalog();

 private:
  void TellOfRepository(const std::string& name, const std::vector<NodeId>& nodes,
                        std::size_t needed, Callback<> done);
  bool WaitUntilApplied(NodeId node);
  void AnswerBootstrap(const std::string& request, Respond respond);
  void AnswerBootstrapGroup(const std::string& request, Respond respond);
  using FindRecord = std::function<std::optional<CatalogRecord>()>;
  void BootstrapWhenCurrent(FindRecord find, Respond respond);
  void BootstrapSoon(FindRecord find, Respond respond);

  const Deps deps_;
};

}  // namespace quorate::cluster
