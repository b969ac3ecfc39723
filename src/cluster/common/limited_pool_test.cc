#include "cluster/common/limited_pool.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <mutex>
#include <string>
#include <vector>

#include "env/posix/thread_pool.h"
#include "env/testing/manual_env.h"

namespace quorate::cluster {
namespace {

using testing::ElementsAre;

TEST(LimitedPoolTest, RunsWhatWaitsInOrder) {
  env::ManualEnv env;
  LimitedPool pool(env, 1);
  std::vector<int> ran;
  for (int i = 0; i < 3; ++i) {
    pool.Post([&ran, i] { ran.push_back(i); });
  }

  env.RunUntilIdle();
  pool.Post([&ran] { ran.push_back(3); });
  env.RunUntilIdle();

  EXPECT_THAT(ran, ElementsAre(0, 1, 2, 3));
}

// With as many long tasks as there are threads, another task of the pool would never run.
TEST(LimitedPoolTest, LongTasksLeaveAThreadToOthers) {
  env::ThreadPool threads({.name = "test", .threads = 2});
  LimitedPool pool(threads, 1);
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
