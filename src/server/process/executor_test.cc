#include "server/process/executor.h"

#include <gtest/gtest.h>

#include "env/testing/fake_metrics.h"
#include "env/wait.h"

namespace quorate::server {
namespace {

TEST(Executor, AFullClassShowsInTheMetricsAndDelaysNoOther) {
  env::FakeMetrics metrics;
  env::Event release;
  Executor executor(64, metrics);
  const auto value = [&](const char* name) {
    executor.UpdateMetrics();
    return metrics.Value(name, {{"class", "cache"}});
  };
  EXPECT_EQ(value("quorate_threads"), 1);
  for (int i = 0; i < 6; ++i) {
    executor[Tasks::kCache].Post([&release] { release.Wait(); });
  }
  env::RetryUntil({.pause = std::chrono::milliseconds(1)},
                  [&] { return value("quorate_tasks_running") == 4; });
  EXPECT_EQ(value("quorate_tasks_waiting"), 2);
  env::AwaitOn(*executor[Tasks::kCore].NewStrand(), [&release] { release.Set(); });
  executor.Stop({Tasks::kCache});
  EXPECT_EQ(value("quorate_tasks_started_total"), 6);
  EXPECT_GT(value("quorate_tasks_wait_seconds_total"), 0);
}

}  // namespace
}  // namespace quorate::server
