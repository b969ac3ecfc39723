// MutualReach finds out whether this node and the working nodes call each other directly. A node at a new address
// reaches the others at once, but they reach it only when DNS has that address.
//
// A node that most others cannot call, that calls few of them, or whose disk hangs, counts as failed.
//
// Safe from any thread. Nothing blocks.
#pragma once

#include <set>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/liveness/peer_table.h"
#include "peer/links.h"

namespace quorate::cluster {

// Returns whether the node of `report` has lately had an answer from `node`, without a detour.
bool ReportsLinkTo(const HealthReport& report, NodeId node);

class MutualReach {
 public:
  // Notes that a call has arrived on a connection from the node `from`.
  void NoteCall(NodeId from);
  bool HasAnyCaller() const;

  // Returns the working nodes among `peers`. Fails with kUnavailable, and names the node, if one
  // has not called since this process began or does not answer. If `is_patient` is true, it also
  // fails for nodes that may only be starting.
  Result<std::vector<NodeId>> ListWorking(const std::vector<peer::PeerState>& peers,
                                          const PeerTable& table, bool is_patient) const;

 private:
  bool HasCalled(NodeId node) const;

  mutable Mutex mutex_;
  std::set<NodeId> callers_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
