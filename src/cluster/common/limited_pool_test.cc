#include "cluster/common/limited_pool.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <mutex>
#include <string>
#include <vector>

#include "env/posix/clock.h"
#include "env/posix/thread_pool.h"
#include "env/testing/fake_metrics.h"
#include "env/testing/manual_env.h"

namespace quorate::cluster {
namespace {

using testing::ElementsAre;

TEST(LimitedPoolTest, RunsWhatWaitsInOrder) {
  env::ManualEnv env;
  env::FakeMetrics metrics;
  LimitedPool pool(env, env, metrics, "test", 1);
  std::vector<int> ran;
  for (int i = 0; i < 3; ++i) {
    pool.Post([&ran, i] { ran.push_back(i); });
  }

  env.RunUntilIdle();
  pool.Post([&ran] { ran.push_back(3); });
  env.RunUntilIdle();

  EXPECT_THAT(ran, ElementsAre(0, 1, 2, 3));
}

TEST(LimitedPoolTest, AFullQueueRefusesNewWorkAndDropsNothing) {
  env::ManualEnv env;
  env::FakeMetrics metrics;
  LimitedPool pool(env, env, metrics, "test", 2);
  const env::Labels labels = {{"class", "test"}};
  int ran = 0;
  for (int i = 0; i < LimitedPool::kWaitingMax; ++i) {
    ASSERT_TRUE(pool.Admit());
    pool.Post([&ran] { ++ran; });
  }
  EXPECT_EQ(pool.Admit().error().code(), Code::kUnavailable);
  EXPECT_EQ(metrics.Value("quorate_tasks_waiting", labels), LimitedPool::kWaitingMax);
  EXPECT_EQ(metrics.Value("quorate_tasks_refused_total", labels), 1);

  env.RunUntilIdle();

  EXPECT_EQ(ran, LimitedPool::kWaitingMax);
  EXPECT_EQ(metrics.Value("quorate_tasks_waiting", labels), 0);
  EXPECT_TRUE(pool.Admit());
}

// With as many long tasks as there are threads, another task of the pool would never run.
TEST(LimitedPoolTest, LongTasksLeaveAThreadToOthers) {
  const env::PosixClock clock;
  env::FakeMetrics metrics;
  env::ThreadPool threads({.name = "test", .threads = 2});
  LimitedPool pool(threads, clock, metrics, "test", 1);
  std::promise<void> end;
  const std::shared_future<void> ended = end.get_future().share();
  std::promise<void> second;
  pool.Post([ended] { ended.wait(); });
  pool.Post([ended, &second] {
    ended.wait();
    second.set_value();
  });

  std::promise<void> other;
  threads.Post([&other] { other.set_value(); });
  other.get_future().wait();

  end.set_value();
  second.get_future().wait();
}

}  // namespace
}  // namespace quorate::cluster
