// Divides the node's budget of memory between its caches and its requests (docs/operating/load.md).
#pragma once

#include <cstdint>

#include "server/config/config.h"

namespace quorate::server {

// In bytes.
struct MemoryPlan {
  std::uint64_t budget = 0;
  std::uint64_t object_cache = 0;
  std::uint64_t bitmap_indexes = 0;
  std::uint64_t advertisement_cache = 0;
  std::uint64_t requests = 0;          // With their processes.
  std::uint64_t indexing_threads = 0;  // A number: see objects::IndexingBudget.
  std::uint64_t threads = 0;           // The most that the default of `server.threads` may be.
};

// `usable_bytes` is the memory of the machine or container.
MemoryPlan PlanMemory(const Config& config, std::uint64_t usable_bytes);

}  // namespace quorate::server
