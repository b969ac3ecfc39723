// NodeRoles classifies the nodes of the cluster, as far as this node knows them: which can take
// replicas, which should lose them, and which may lead. Safe from any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "cluster/liveness/node_health.h"
#include "cluster/meta/node_table.h"
#include "cluster/placement/balance_plan.h"
#include "cluster/placement/member_plan.h"
#include "peer/links.h"

namespace quorate::cluster {

class NodeRoles {
 public:
  // The referenced objects must outlive the NodeRoles.
  struct Deps {
    NodeId self;
    const NodeTable& nodes;
    txn::TransactionManager& meta;
    const NodeHealth& health;
    peer::Links& links;
    std::chrono::milliseconds replace_after;       // See NodeOptions.
    const std::vector<std::string>& leader_zones;  // See NodeOptions.
    const std::function<bool(NodeId)>& has_ended;
  };
  explicit NodeRoles(const Deps& deps) : deps_(deps) {}

  // Selects how Sort() treats nodes that have been silent for a short while.
  enum class Silent : std::uint8_t { kLeftOut, kUsable };
  NodesForReplicas Sort(Silent silent_ones) const;
  std::vector<NodeId> ListMayLead() const;
  // Returns the nodes in the leader zones, whether they run or not. The result is empty if no zone
  // is preferred.
  std::vector<NodeId> ListInLeaderZones() const;
  Fitness FitnessOf(NodeId node) const;
  // ListFitterThan() returns the other nodes that may lead and are fitter than `bound`, the fittest
  // first.
  using Successors = std::map<Fitness, std::vector<NodeId>>;
  Successors ListFitterThan(Fitness bound) const;
  // Returns the nodes that run and should have replicas, including those with full disks.
  std::vector<BalancedNode> ListToBalance() const;
  // Returns the number of nodes other than `without` that can take replicas.
  std::size_t CountFree(NodeId without) const;

  NodeId self() const { return deps_.self; }
  std::size_t replicas() const { return deps_.nodes.replicas(); }
  bool IsAlive(NodeId node) const { return node == self() || deps_.links.IsAlive(node); }
  // Returns whether the node's process is known to have ended. A node that is only silent may still
  // serve clients.
  bool HasEnded(NodeId node) const { return deps_.has_ended(node); }
  bool IsReadReplica(NodeId node) const { return deps_.nodes.IsReadReplica(node); }

 private:
  std::optional<std::chrono::nanoseconds> FullFor(NodeId node) const;
  bool HasEnoughOthers() const;
  NodeTable::Nodes ListFullNodes() const;
  std::vector<ReadReplica> ListReadReplicas() const;

  const Deps deps_;
};

}  // namespace quorate::cluster
