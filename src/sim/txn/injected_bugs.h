// Injected bugs: mistakes that the code under test can be told to make (UnsafeOptions of raft and
// txn), each with the number of seeds within which the simulator must notice it.
//
// They prove that a green simulator would have noticed such a mistake.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "sim/runtime/seed_runner.h"
#include "sim/txn/simulation.h"

namespace quorate::sim {

struct InjectedBug {
  std::string_view name;
  std::string_view what;
  std::uint64_t seeds;                 // One of the seeds 1 to `seeds` must notice it.
  void (*inject)(SimulationOptions&);  // Some also choose the workload and the faults.
};

std::span<const InjectedBug> InjectedBugs();
// Null if the name is unknown.
const InjectedBug* FindInjectedBug(std::string_view name);

// Runs seeds with the bug, in processes of their own, until one notices it; at most `seeds`.
// REQUIRES: this process has one thread.
SeedsDone Hunt(const InjectedBug& bug, std::uint64_t seeds, unsigned jobs);

}  // namespace quorate::sim
