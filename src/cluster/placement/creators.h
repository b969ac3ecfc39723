// Creators decides which node creates a new repository. That node always gets one of its replicas, so a node that has more
// than its share passes the request on.
//
// Safe from any thread. No call blocks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/liveness/node_capacity.h"
#include "cluster/placement/member_plan.h"

namespace quorate::cluster {

class Creators {
 public:
  using Counts = std::map<NodeId, std::size_t>;

  explicit Creators(NodeId self) : self_(self) {}

  // Sets the number of replicas on each node. It is called every second. Between the calls, this
  // node counts the groups that it creates.
  void SetCounts(Counts counts);
  void NoteCreated(const std::vector<NodeId>& members);

  // Returns the node that should create the repository, or `nullopt` for this node. The candidates
  // are the nodes of `nodes.usable` that are not `unfit`. Requests with the same salt get the same
  // answer.
  std::optional<NodeId> ChooseOther(const NodesForReplicas& nodes, const Weights& weights,
                                    std::uint64_t salt,
                                    const std::vector<NodeId>& unfit = {}) const;

 private:
  bool IsAboveShare(const std::vector<NodeId>& others, const Weights& weights) const;
  // Returns how many replicas this node has beyond its share.
  double CountExcess(const Counts& counts, const std::vector<NodeId>& others,
                     const Weights& weights) const;

  const NodeId self_;
  mutable Mutex mutex_;
  Counts counts_ QUORATE_GUARDED_BY(mutex_);
  // The replicas that this node has created since its start, wherever they are now.
  Counts created_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
