// SeedRunner: runs each seed in a process of its own, several at once. So all cores work, no seed depends
// on an earlier one, and a run that aborts is one failed seed, not the end of all.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace quorate::sim {

struct FailedSeed {
  std::uint64_t seed = 0;
  std::string what;  // "model: ...", or "aborted: " and the last words of the process.
};

struct SeedsDone {
  std::uint64_t count = 0;           // Seeds that were run.
  std::uint64_t note = 0;            // Sum of the runs' notes.
  std::optional<FailedSeed> failed;  // The lowest of those that were run.
};

struct SeedReport {
  std::optional<std::string> failure;
  std::uint64_t note = 0;
};

// Calls `run` for `count` ascending seeds beginning with `first`, in `jobs` child processes at a time,
// until one fails. The seeds below the failed one are still run. Calls `progress` from time to time in
// this process. REQUIRES: this process has one thread.
SeedsDone RunSeeds(std::uint64_t first, std::uint64_t count, unsigned jobs,
                   const std::function<SeedReport(std::uint64_t seed)>& run,
                   const std::function<void(const SeedsDone&)>& progress = {});

}  // namespace quorate::sim
