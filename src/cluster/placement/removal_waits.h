// RemovalWaits finds out why a node that leaves is not removed yet. It asks the leaders of its groups, the nodes that copy
// replicas, and the node itself. It only reports: Placement and Departures decide.
//
// Safe from any thread.
#pragma once

#include <vector>

#include "base/ids.h"
#include "cluster/common/descriptions.h"
#include "cluster/disk/data_directory.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/node_table.h"
#include "cluster/partition/group_survey.h"
#include "cluster/placement/departures.h"
#include "cluster/placement/node_roles.h"
#include "cluster/placement/placement.h"
#include "cluster/replication/replica_provisioner.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::proto {
class RemovalReport;
}  // namespace quorate::proto

namespace quorate::cluster {

class RemovalWaits {
 public:
  // The referenced objects must outlive the RemovalWaits.
  struct Deps {
    const DataDirectory& data;
    const Catalog& catalog;
    const NodeTable& nodes;
    const NodeRoles& roles;
    const GroupSurvey& survey;
    Departures& departures;
    const Placement& placement;
    const ReplicaProvisioner& provisioner;
    peer::Links& links;
  };
  explicit RemovalWaits(const Deps& deps) : deps_(deps) {}

  // Returns the reasons why the node is not removed yet. The result is empty only if the node is
  // not leaving. Blocks.
  std::vector<RemovalWait> List(NodeId node) const;

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  proto::RemovalReport Report(NodeId leaving) const;

  const Deps deps_;
};

}  // namespace quorate::cluster
