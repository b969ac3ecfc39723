// NodeRoles says what the nodes of the cluster are good for, as far as this one knows: which can take replicas, which
// should lose them, and which may lead. Safe from any thread.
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
  // All references outlive it.
  struct Deps {
    NodeId self;
    const NodeTable& nodes;
    txn::TransactionManager& meta;
    const NodeHealth& health;
    peer::Links& links;
    std::chrono::milliseconds replace_after;       // NodeOptions
    const std::vector<std::string>& leader_zones;  // The same.
    const std::function<bool(NodeId)>& has_ended;
  };
  explicit NodeRoles(const Deps& deps) : deps_(deps) {}

  // What becomes of nodes that were not heard of for a short while.
  enum class Silent : std::uint8_t { kLeftOut, kUsable };
  NodesForReplicas Sort(Silent silent_ones) const;
  std::vector<NodeId> ListMayLead() const;
  // Whether they run or not. None if no zone is preferred.
  std::vector<NodeId> ListInLeaderZones() const;
  Fitness FitnessOf(NodeId node) const;
  // The others that may lead and are fitter than `bound`, the fittest first.
  using Successors = std::map<Fitness, std::vector<NodeId>>;
  Successors ListFitterThan(Fitness bound) const;
  // Those that run and should have replicas, also the full ones.
  std::vector<BalancedNode> ListToBalance() const;
  // The number of other nodes that can take replicas.
  std::size_t CountFree(NodeId without) const;

  NodeId self() const { return deps_.self; }
  std::size_t replicas() const { return deps_.nodes.replicas(); }
  bool IsAlive(NodeId node) const { return node == self() || deps_.links.IsAlive(node); }
  // Its process is known to have ended. A node that is only silent may still serve clients.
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
