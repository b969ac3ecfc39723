#include "env/posix/thread_pool.h"

#include <gtest/gtest.h>

#include <atomic>
#include <deque>
#include <latch>
#include <vector>

#include "env/wait.h"

namespace quorate::env {
namespace {

TEST(ThreadPoolTest, StrandRunsTasksInOrderOneAtATime) {
  ThreadPool pool({.name = "test", .threads = 4});
  const std::unique_ptr<Strand> strand = pool.NewStrand();
  std::vector<int> seen;  // Unsynchronised on purpose: the strand is what protects it.

  for (int i = 0; i < 1000; ++i) {
    strand->Post([&, i] {
      strand->AssertCurrent();
      seen.push_back(i);
    });
  }
  AwaitOn(*strand, [] {});

  ASSERT_EQ(seen.size(), 1000U);
  for (int i = 0; i < 1000; ++i) {
    EXPECT_EQ(seen[static_cast<std::size_t>(i)], i);
  }
}

TEST(ThreadPoolTest, StopRunsWhatWasPostedBefore) {
  ThreadPool pool({.name = "test", .threads = 2});
  std::atomic<int> ran = 0;
  for (int i = 0; i < 100; ++i) {
    pool.Post([&] { ++ran; });
  }

  pool.Stop();

  EXPECT_EQ(ran, 100);
}

// Each of a burst meets the others, so the burst needs all the threads at once.
TEST(ThreadPoolTest, ABurstWakesAsManyThreadsAsItNeeds) {
  constexpr int kThreads = 4;
  struct Burst {
    std::latch met{kThreads};
    std::latch done{kThreads};
  };
  std::deque<Burst> bursts;  // Each outlives the threads that count it down.
  ThreadPool pool({.name = "test", .threads = kThreads});
  for (int round = 0; round < 200; ++round) {
    Burst& burst = bursts.emplace_back();
    for (int i = 0; i < kThreads; ++i) {
      pool.Post([&burst] {
        burst.met.arrive_and_wait();
        burst.done.count_down();
      });
    }
    burst.done.wait();
  }
}

TEST(ThreadPoolTest, GrowsToItsLimitAndShrinksAgain) {
  constexpr std::chrono::milliseconds kPause(1);
  std::deque<Event> releases(20);
  ThreadPool pool({.name = "test", .threads = 3, .idle_timeout = kPause});
  EXPECT_EQ(pool.load().threads, 1);
  for (Event& release : releases) {
    for (int i = 0; i < 5; ++i) {
      pool.Post([&release] { release.Wait(); });
    }
    RetryUntil({.pause = kPause}, [&] { return pool.load().running == 3; });
    EXPECT_EQ(pool.load().threads, 3);
    EXPECT_EQ(pool.load().waiting, 2U);
    release.Set();
    RetryUntil({.pause = kPause}, [&] {
      const PoolLoad load = pool.load();
      return load.threads == 1 && load.running == 0;
    });
  }
  EXPECT_EQ(pool.load().started, 100U);
  EXPECT_GT(pool.load().waited.count(), 0);
}

TEST(ThreadPoolTest, StopStartsTheThreadsThatEarlierTasksNeed) {
  std::latch met(8);
  ThreadPool pool({.name = "test", .threads = 8});
  for (int i = 0; i < 8; ++i) {
    pool.Post([&met] { met.arrive_and_wait(); });
  }
  pool.Stop();
  EXPECT_EQ(pool.load().started, 8U);
  EXPECT_EQ(pool.load().threads, 0);
}

TEST(ThreadPoolTest, PostAfterStopDestroysTheTask) {
  ThreadPool pool({.name = "test", .threads = 1});
  pool.Stop();
  const auto witness = std::make_shared<int>(0);

  pool.Post([witness] { FAIL(); });

  EXPECT_EQ(witness.use_count(), 1);
}

TEST(ThreadPoolDeathTest, AssertCurrentAbortsOffTheStrand) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_DEATH(
      {
        ThreadPool pool({.name = "test", .threads = 1});
        pool.NewStrand()->AssertCurrent();
      },
      "check failed");
}

}  // namespace
}  // namespace quorate::env
