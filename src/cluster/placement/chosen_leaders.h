// ChosenLeaders remembers the leaderships that are on a node on purpose, so that Balancer and Placement leave them there:
//
//   chosen   by an administrator, for a day. Every node that runs keeps the choice in memory, so it needs no majority
//   held     by a command of this node that only a leader can carry out, while it runs
//
// Safe from any thread. No call blocks.
#pragma once

#include <chrono>
#include <map>
#include <set>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/liveness/node_health.h"
#include "cluster/rpc/rpc_server.h"
#include "env/clock.h"
#include "peer/links.h"

namespace quorate::cluster {

class ChosenLeaders {
 public:
  // The referenced objects must outlive the ChosenLeaders.
  struct Deps {
    NodeId self;
    const env::Clock& clock;
    const NodeHealth& health;
    peer::Links& links;
  };

  // A Hold keeps the leadership on this node as long as the Hold exists.
  class Hold {
   public:
    Hold(ChosenLeaders& leaders, PartitionId partition);
    ~Hold();
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;

   private:
    ChosenLeaders& leaders_;
    const PartitionId partition_;
  };

  explicit ChosenLeaders(const Deps& deps) : deps_(deps) {}

  // Records that `node` should lead. This replaces an earlier choice, on this node and on the nodes
  // that can be reached.
  void Choose(PartitionId partition, NodeId node);
  bool IsChosen(PartitionId partition, NodeId node) const;
  // Returns whether this node keeps the leadership although it has a handicap. A choice outweighs
  // only a handicap that the node had when it was chosen.
  bool StaysHere(PartitionId partition, Fitness fitness) const;

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  struct Choice {
    NodeId node;
    // The node's fitness when it was chosen. It is used only if `node` is this node.
    Fitness accepted = Fitness::kFit;
    std::chrono::nanoseconds until{0};
  };

  void Note(PartitionId partition, NodeId node);
  const Choice* Find(PartitionId partition, NodeId node) const QUORATE_REQUIRES(mutex_);

  const Deps deps_;
  mutable Mutex mutex_;  // Guards the members below.
  std::map<PartitionId, Choice> choices_ QUORATE_GUARDED_BY(mutex_);
  std::multiset<PartitionId> held_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
