// One run: a group of whole nodes, random clients, a nemesis, and an oracle. One seed decides
// everything: the number of nodes, the kind of log, the schedule, the elections, the network, the
// faults and the transactions.
//
// A run has a storm, in which faults strike, and a calm phase without faults. In the calm phase
// every client must be answered and all replicas must become equal within a bounded time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "raft/replica.h"
#include "sim/txn/client.h"
#include "sim/txn/nemesis.h"
#include "sim/txn/oracle.h"
#include "sim/txn/trace.h"
#include "txn/transaction_manager.h"

namespace quorate::sim {

// Mistakes that the code under test is told to make.
struct Bugs {
  decltype(raft::ReplicaOptions::testing) raft{};
  decltype(txn::TransactionManagerOptions::testing) txn{};
};

struct SimulationOptions {
  std::uint64_t seed = 1;
  int storm_turns = 200;
  int calm_turns_max = 1000;

  std::optional<std::uint64_t> replicas{};  // nullopt: 1, 3 or 5, drawn from the seed.
  std::optional<bool> local_log{};          // Likewise; only of one node.
  std::optional<Workload> workload{};       // Likewise.
  std::optional<Faults> faults{};
  int clients = 5;

  int followers = 2;  // Consumers.

  Bugs injected_bugs{};        // Injected bugs.
  bool validate_reads = true;  // False: serializability is validated by the graph alone.

  Trace::Sink trace{};  // Empty: none.
};

struct SimulationResult {
  std::optional<Violation> violation;
  std::uint64_t hash = 0;  // Digest of the trace.
  std::uint64_t turns = 0;
  std::uint64_t crashes = 0;
  Oracle::Totals totals;
};

SimulationResult Simulate(const SimulationOptions& options);

// Named workloads of tools/sim: "mixed", "skew", "refs", "keys". nullopt for an unknown name.
std::optional<Workload> FindWorkload(std::string_view name);

}  // namespace quorate::sim
