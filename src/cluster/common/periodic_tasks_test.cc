#include "cluster/common/periodic_tasks.h"

#include <gtest/gtest.h>

#include <future>
#include <stdexcept>
#include <string>
#include <thread>

#include "cluster/common/task_group.h"
#include "env/posix/clock.h"
#include "env/posix/thread_pool.h"
#include "env/posix/timers.h"
#include "env/testing/fake_metrics.h"
#include "env/testing/loggers.h"

namespace quorate::cluster {
namespace {

using namespace std::chrono_literals;

class PeriodicTasksTest : public ::testing::Test {
 public:
  ~PeriodicTasksTest() override { tasks_.Stop(); }

 protected:
  // Runs the tasks with a period of 1 ms so many times.
  void RunRounds(int runs) {
    std::promise<void> done;
    tasks_.Add("last", {1ms}, [this, &done, left = std::make_shared<int>(runs)] {
      if (--*left == 0) {
        tasks_.Cancel();
        done.set_value();
      }
    });
    tasks_.Start();
    done.get_future().wait();
    tasks_.Stop();
  }
  double Count(const std::string& what, const std::string& task) {
    return metrics_.Value("quorate_task_" + what + "_total", {{"task", task}}).value();
  }

  env::PosixClock clock_;
  env::RecordingLogger logger_;
  env::FakeMetrics metrics_;
  env::ThreadPool pool_{{.name = "tasks", .threads = 2}};
  env::PosixTimers timers_;
  std::shared_ptr<Rest> rest_ = std::make_shared<Rest>(clock_);
  PeriodicTasks tasks_{{pool_, timers_, clock_, logger_, metrics_, rest_}};
};

TEST_F(PeriodicTasksTest, TasksRunInTheirOrderAndOnlyWhenDue) {
  std::string order;
  tasks_.Add("a", {1ms}, [&order] { order += 'a'; });
  tasks_.Add("rare", {1h}, [&order] { order += 'r'; });
  tasks_.Add("b", {1ms}, [&order] { order += 'b'; });
  RunRounds(3);
  EXPECT_EQ(order, "ababab");
  EXPECT_EQ(Count("runs", "a"), 3);
  EXPECT_EQ(Count("runs", "rare"), 0);
}

TEST_F(PeriodicTasksTest, AFailureIsCountedAndSparesTheOtherTasks) {
  tasks_.Add("fails", {1ms}, [] { return Status(Error(Code::kUnavailable, "not now")); });
  tasks_.Add("throws", {1ms}, [] { throw std::runtime_error("a bug"); });
  RunRounds(2);
  EXPECT_EQ(Count("failures", "fails"), 2);
  EXPECT_EQ(Count("failures", "throws"), 2);
  EXPECT_EQ(Count("failures", "last"), 0);
  EXPECT_EQ(logger_.Count("background task failed task=throws"), 2);
}

TEST_F(PeriodicTasksTest, AGroupWaitsForTasksAndTickets) {
  TaskGroup group;
  int done = 0;
  group.Post(pool_, [this, &done, ticket = group.Enter()]() mutable {
    pool_.Post([&done, ticket = std::move(ticket)] { done = 1; });
  });
  group.Wait();
  EXPECT_EQ(done, 1);
}

TEST_F(PeriodicTasksTest, ATaskThatHasEndedRunsNoMore) {
  tasks_.Add("once", {1ms}, [this] { tasks_.End("once"); });
  RunRounds(3);
  EXPECT_EQ(Count("runs", "once"), 1);
}

TEST_F(PeriodicTasksTest, ADisturbanceEndsTheLongPauseOfARestingNode) {
  std::promise<void> sleeps;
  std::promise<void> woke;
  int state = 0;
  tasks_.Add("poll", {.period = 10ms, .at_rest = 1h}, [&] {
    if (state == 0 && rest_->resting()) {
      state = 1;
      tasks_.Post([&] { sleeps.set_value(); });  // It runs after the pause has begun.
    } else if (state == 1 && !rest_->resting()) {
      state = 2;
      woke.set_value();
    }
  });
  tasks_.Start();
  sleeps.get_future().wait();
  const double runs = Count("runs", "poll");
  std::this_thread::sleep_for(500ms);
  EXPECT_EQ(Count("runs", "poll"), runs);

  rest_->Disturb();
  woke.get_future().wait();
  tasks_.Stop();
}

}  // namespace
}  // namespace quorate::cluster
