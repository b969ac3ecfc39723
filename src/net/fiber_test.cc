#include "net/fiber.h"

#include <gtest/gtest.h>

#include <string>
#include <thread>

#include "base/mutex.h"
#include "env/posix/thread_pool.h"

namespace quorate::net {
namespace {

class FiberTest : public ::testing::Test {
 protected:
  void Start(env::StrandPool& pool, std::function<void(Fiber&)> work) {
    asio::co_spawn(*context_, RunFiber(pool, std::move(work)), asio::detached);
  }

  const std::shared_ptr<asio::io_context> context_ = ContextLife::MakeContext();
};

TEST_F(FiberTest, AStepRunsOnTheThreadOfTheCoroutine) {
  env::ThreadPool pool({.name = "test", .threads = 1});
  std::thread::id of_work;
  std::thread::id of_step;
  Start(pool, [&](Fiber& fiber) {
    of_work = std::this_thread::get_id();
    of_step = fiber.AwaitCall<std::thread::id>(
        [](Callback<std::thread::id> done) { std::move(done)(std::this_thread::get_id()); });
  });
  context_->run();
  EXPECT_NE(of_work, std::this_thread::get_id());
  EXPECT_EQ(of_step, std::this_thread::get_id());
}

TEST_F(FiberTest, PausedWorkHoldsNoThread) {
  env::ThreadPool pool({.name = "test", .threads = 1});
  int received = 0;
  Start(pool, [&](Fiber& fiber) {
    received = fiber.AwaitCall<int>([&pool](Callback<int> done) {
      pool.Post([done = std::move(done)]() mutable { std::move(done)(7); });
    });
  });
  context_->run();
  EXPECT_EQ(received, 7);
}

TEST_F(FiberTest, PausingWithAMutexHeldAborts) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  env::ThreadPool pool({.name = "test", .threads = 1});
  Mutex mutex;
  const auto work = [&mutex](Fiber& fiber) {
    const MutexLock lock(mutex);
    fiber.Yield();
  };
  EXPECT_DEATH((Start(pool, work), context_->run()), "CountHeldMutexes");
}

TEST_F(FiberTest, YieldingLetsWaitingTasksRun) {
  env::ThreadPool pool({.name = "test", .threads = 1});
  std::string order;
  Start(pool, [&](Fiber& fiber) {
    pool.Post([&order] { order += "b"; });
    order += "a";
    fiber.Yield();
    order += "c";
  });
  context_->run();
  EXPECT_EQ(order, "abc");
}

TEST_F(FiberTest, EachWorkKeepsItsStackOnAnyThread) {
  env::ThreadPool pool({.name = "test", .threads = 3});
  std::vector<std::size_t> sums(100);
  for (std::size_t number = 0; number < sums.size(); ++number) {
    Start(pool, [&sums, number](Fiber& fiber) {
      std::size_t sum = 0;
      for (int round = 0; round < 10; ++round) {
        sum += fiber.AwaitCall<std::size_t>(
            [number](Callback<std::size_t> done) { std::move(done)(number); });
        fiber.Yield();
      }
      sums[number] = sum;
    });
  }
  context_->run();
  for (std::size_t number = 0; number < sums.size(); ++number) {
    EXPECT_EQ(sums[number], 10 * number);
  }
}

}  // namespace
}  // namespace quorate::net
