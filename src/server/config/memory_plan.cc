#include "server/config/memory_plan.h"

#include <algorithm>

namespace quorate::server {

MemoryPlan PlanMemory(const Config& config, std::uint64_t usable_bytes) {
  MemoryPlan plan;
  // The rest is for the page cache, which has the packs.
  plan.budget = config.memory_bytes > 0
                    ? static_cast<std::uint64_t>(config.memory_bytes)
                    : std::max<std::uint64_t>(usable_bytes / 4 * 3, kMemoryBudgetMin);
  // A size that the operator has chosen stays.
  const auto cache = [&config](std::int64_t Config::*key, std::uint64_t share) {
    const auto bytes = static_cast<std::uint64_t>(config.*key);
    return config.*key == Config().*key ? std::min(bytes, share) : bytes;
  };
  plan.object_cache = cache(&Config::object_cache_bytes, plan.budget / 8);
  plan.advertisement_cache = cache(&Config::advertisement_bytes, plan.budget / 16);
  // RocksDB, small caches, open repositories, connections, and what requests hold without a charge.
  const std::uint64_t own = (96 << 20) + plan.budget / 8;
  plan.bitmap_indexes = plan.budget / 16;  // Of open repositories, and so a part of `own`.
  // The indexer's threads get 32 MiB each, and a thirty-second of a large budget together, also out of `own`.
  plan.indexing_threads =
      plan.budget < (512 << 20) ? 0 : std::max<std::uint64_t>(plan.budget / (1ULL << 30), 2);
  const std::uint64_t taken = own + plan.object_cache + plan.advertisement_cache;
  plan.requests = std::max(plan.budget - std::min(taken, plan.budget), plan.budget / 4);
  // A container without a CPU limit sees all processors of its host, and each busy thread takes memory.
  plan.threads = std::max<std::uint64_t>(plan.budget / (128 << 20), 2);
  return plan;
}

}  // namespace quorate::server
