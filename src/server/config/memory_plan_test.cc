#include "server/config/memory_plan.h"

#include <gtest/gtest.h>

#include "objects/indexing_budget.h"

namespace quorate::server {
namespace {

TEST(MemoryPlanTest, FollowsTheMachineAndKeepsTheDefaultCaches) {
  const MemoryPlan plan = PlanMemory(Config(), 16ULL << 30);
  EXPECT_EQ(plan.budget, 12ULL << 30);
  EXPECT_EQ(plan.object_cache, 192U << 20);
  EXPECT_EQ(plan.advertisement_cache, 128U << 20);
}

TEST(MemoryPlanTest, ASmallBudgetShrinksOnlyCachesThatWereNotChosen) {
  Config config;
  config.memory_bytes = 512 << 20;
  EXPECT_EQ(PlanMemory(config, 16ULL << 30).object_cache, 64U << 20);
  EXPECT_EQ(PlanMemory(config, 16ULL << 30).requests, 256U << 20);
  config.object_cache_bytes = 1 << 30;
  EXPECT_EQ(PlanMemory(config, 16ULL << 30).object_cache, 1U << 30);
  EXPECT_EQ(PlanMemory(config, 16ULL << 30).requests, 128U << 20);
}

TEST(MemoryPlanTest, TheBudgetBoundsTheThreads) {
  EXPECT_EQ(PlanMemory(Config(), 64 << 20).threads, 2U);
  EXPECT_EQ(PlanMemory(Config(), 1 << 30).threads, 6U);
  EXPECT_EQ(PlanMemory(Config(), 16ULL << 30).threads, 96U);
}

TEST(MemoryPlanTest, IndexingsAndBitmapsLeaveRoomForTheNode) {
  Config config;
  for (config.memory_bytes = 256 << 20; config.memory_bytes < 1LL << 40; config.memory_bytes *= 2) {
    const MemoryPlan plan = PlanMemory(config, 0);
    const std::uint64_t promised = plan.object_cache + plan.advertisement_cache + plan.requests +
                                   plan.bitmap_indexes +
                                   plan.indexing_threads * objects::IndexingBudget::kBytesPerThread;
    EXPECT_LE(promised + (64 << 20), plan.budget);
    EXPECT_EQ(plan.indexing_threads > 0, plan.budget >= 512 << 20);
  }
}

}  // namespace
}  // namespace quorate::server
