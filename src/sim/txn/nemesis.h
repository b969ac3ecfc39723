// Nemesis: injects faults into a run and repairs them.
//
// Processes crash at any task with any prefix of the unsynced writes. Writes and syncs fail, disks
// fill up and stall. Messages are lost, delayed, duplicated and reordered, and links are cut in one
// direction, sometimes while a clock stands still. Leaders are asked to transfer leadership, and
// elections are forced. A node whose process would have ended itself after a failed write is
// crashed too. Every node restarts some time later.
#pragma once

#include <cstdint>
#include <map>

#include "base/ids.h"
#include "base/testing/prng.h"
#include "sim/txn/group.h"
#include "sim/txn/oracle.h"
#include "sim/txn/trace.h"

namespace quorate::sim {

// One fault in this many turns on average; 0: never.
struct Faults {
  std::uint64_t crash = 300;       // For each node.
  std::uint64_t repair = 15;       // and its start.
  std::uint64_t power_cut = 2000;  // All nodes at once.
  std::uint64_t failed_write = 800;
  std::uint64_t failed_sync = 800;
  std::uint64_t full_log_disk = 1500;
  std::uint64_t full_object_disk = 300;
  std::uint64_t slow_disk = 100;
  std::uint64_t slow_apply = 100;
  std::uint64_t cut = 100;
  std::uint64_t heal = 30;
  // A leader whose clock stands still, so that it does not notice its isolation.
  std::uint64_t isolation = 80;
  std::uint64_t transfer = 100;
  std::uint64_t campaign = 200;
  raft::Weather weather{.drop_percent = 4, .duplicate_percent = 2, .delay_turns_max = 3};
};

// Makes each kind of fault frequent, normal or absent. A fault that another one hides appears in a
// run without the other.
Faults SomeOf(Faults all, Prng& prng);

class Nemesis {
 public:
  // All outlive it.
  Nemesis(const Faults& faults, Group& group, Oracle& oracle, Trace& trace, std::uint64_t seed);

  // Once a turn, before its tasks run.
  void Step();
  // After tasks have run: buries the processes that ended themselves.
  void Bury();
  // Ends all faults: heals links, empties disks, starts every node.
  void Heal();
  // All nodes at once lose everything that was not synced, and start again.
  void CutPower();

  std::uint64_t crashes() const { return crashes_; }

 private:
  bool Chance(std::uint64_t turns) { return turns != 0 && prng_.OneIn(turns); }
  ReplicaId Anyone();
  ReplicaId Leader();
  void HealLinks();
  void Crash(ReplicaId id, const char* why);
  void Start(ReplicaId id);
  void HarmProcess(ReplicaId id);
  void HarmDisk(ReplicaId id);
  void SlowDown(env::GatedStrand& strand, std::uint64_t chance);
  void HarmNetwork();
  void Isolate(ReplicaId id);
  void Politics();

  const Faults faults_;
  Group& group_;
  Oracle& oracle_;
  Trace& trace_;
  Prng prng_;
  std::map<ReplicaId, bool> may_fail_;  // The current process had a write that was told to fail.
  std::map<ReplicaId, bool> full_;      // The disk of its log; a crash makes no space.
  std::map<ReplicaId, bool> objects_full_;
  std::uint64_t crashes_ = 0;
};

}  // namespace quorate::sim
