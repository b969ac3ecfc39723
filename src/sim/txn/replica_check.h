// ReplicaCheck: inspects all replicas of a group: state, objects and memory.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/ids.h"
#include "sim/txn/group.h"
#include "sim/txn/oracle.h"

namespace quorate::sim {

class ReplicaCheck {
 public:
  // Both outlive it.
  ReplicaCheck(Group& group, Oracle& oracle) : group_(group), oracle_(oracle) {}

  // Checks every serving replica: its state equals the model's at its LSN and, byte by byte, that
  // of the other replicas at this LSN. All objects that its references need are installed.
  void CheckStates();

  // Every node is up and has applied everything that was committed; one of them takes transactions.
  bool Converged();

  // After the last client: runs CheckStates(), checks all transaction ids, and checks that every
  // consumer can read all unacknowledged changes at every replica. Nothing may be left over: no
  // conflict window, nothing in flight, no quarantine; if `restarted`, also no unneeded pack,
  // because a start drops those.
  void CheckEnd(bool restarted);

 private:
  void CheckClosure(ReplicaId at, const txn::Snapshot& snapshot);
  void CheckConsumers(ReplicaId at, const txn::Snapshot& snapshot);
  void CheckPushOptions(ReplicaId at, const txn::Snapshot& snapshot);
  void CheckLeftovers(ReplicaId at);
  void CheckStagedPacks(ReplicaId at);

  Group& group_;
  Oracle& oracle_;
};

}  // namespace quorate::sim
