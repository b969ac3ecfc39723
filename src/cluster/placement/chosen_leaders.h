// ChosenLeaders remembers the leaderships that are on a node on purpose, so that Balancer and Placement leave them there:
//
//   chosen   by an administrator, for a day. Every node that runs keeps the choice in memory, so it needs no majority
//   held     by a command of this node that only a leader can carry out, while it runs
//
// Safe from any thread. Nothing blocks.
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
  // All references outlive it.
  struct Deps {
    NodeId self;
    const env::Clock& clock;
    const NodeHealth& health;
    peer::Links& links;
  };

  // Holds the leadership as long as it lives.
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

  // Replaces an earlier choice, here and on the nodes that can be reached.
  void Choose(PartitionId partition, NodeId node);
  bool IsChosen(PartitionId partition, NodeId node) const;
  // Whether this node keeps the leadership although it has a handicap. A choice outweighs only a handicap that the node
  // had at that time.
  bool StaysHere(PartitionId partition, Fitness fitness) const;

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  struct Choice {
    NodeId node;
    Fitness accepted = Fitness::kFit;  // Only if it is this node.
    std::chrono::nanoseconds until{0};
  };

  void Note(PartitionId partition, NodeId node);
  const Choice* Find(PartitionId partition, NodeId node) const QUORATE_REQUIRES(mutex_);

  const Deps deps_;
  mutable Mutex mutex_;  // Guards what follows.
  std::map<PartitionId, Choice> choices_ QUORATE_GUARDED_BY(mutex_);
  std::multiset<PartitionId> held_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
