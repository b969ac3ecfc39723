#include "service/admission/admission.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <list>
#include <memory>
#include <string>

#include "env/testing/fake_metrics.h"
#include "env/testing/manual_env.h"
#include "net/fiber.h"
#include "service/admission/child_memory.h"
#include "service/read/worker.h"
#include "service/testing/service_world.h"

namespace quorate::service {
namespace {

TEST(CallerAtTest, AnIpv6NetworkIsOneCaller) {
  EXPECT_EQ(CallerAt("2001:db8:1:2:3:4:5:6"), "2001:db8:1:2::/64");
  EXPECT_EQ(CallerAt("::ffff:192.0.2.1"), "192.0.2.1");
  EXPECT_EQ(CallerAt("192.0.2.1"), "192.0.2.1");
}

TEST(CallerPoolTest, TasksOfOthersPassThoseBeyondACallersShare) {
  env::ManualEnv env;
  env::FakeMetrics metrics;
  const auto shares = std::make_shared<PoolShares>(env, 2, env, LimiterMetrics(metrics, "test"));
  std::string order;
  for (const char caller : std::string("aaaaab")) {
    CallerPool(*shares, std::string(1, caller)).Post([&order, caller] { order += caller; });
  }
  env.RunUntilIdle();
  EXPECT_EQ(order, "aabaaa");
  EXPECT_EQ(metrics.Value("quorate_admission_used", {{"class", "test"}}), 0);
}

TEST(RequestTableTest, KeepsTheLastRequestsForOthersAndForgetsIdleCallers) {
  env::ManualEnv env;
  env::FakeMetrics metrics;
  RequestTable table(env, LimiterMetrics(metrics, "test"));
  std::list<RequestTable::Entry> open;
  for (int i = 0; i < 14; ++i) {
    open.push_back(table.Enter({"ci", "tool"}, 16).value());
  }
  EXPECT_EQ(table.Enter({"ci", "tool"}, 16).error().code(), Code::kResourceExhausted);
  EXPECT_TRUE(table.Enter({"ann", "tool"}, 16));
  EXPECT_EQ(table.Describe().callers.size(), 2U);
  env.Advance(std::chrono::minutes(1));
  EXPECT_EQ(table.Describe().callers.size(), 1U);
  EXPECT_EQ(table.Describe().repositories.at("tool").requests, 14U);
}

class AdmissionTest : public ServiceTest {
 protected:
  AdmissionTest() { client_.set_origin({"ann", "team/tool"}); }

  Awaitable<bool> AsWorker(std::function<void(Worker&)> work) {
    std::function<void(net::Fiber&)> run = [this, &work](net::Fiber& fiber) {
      Worker worker(services(), fiber, client_, {});
      work(worker);
    };
    co_await net::RunFiber(pool_, std::move(run));
    co_return true;
  }

  net::Client client_{[] {}};
};

TEST_F(AdmissionTest, ProcessesOfOneCallerGetLimitsAndLessPriority) {
  Run(AsWorker([this](Worker& worker) {
    const Admission::Grant first = worker.Admit(WorkClass::kQueryProcess).value();
    const Admission::Grant second = worker.Admit(WorkClass::kQueryProcess).value();
    EXPECT_GT(first.limits.memory_bytes, services().options.request_bytes_max);
    EXPECT_EQ(first.limits.nice, 0);
    EXPECT_EQ(second.limits.nice, 3);
    EXPECT_EQ(services().admission.Describe().callers.at("ann").processes, 2U);
  }));
}

TEST_F(AdmissionTest, MeasurementsReplaceTheEstimateOfAProcess) {
  struct Children final : env::ChildLauncher {
    Result<std::unique_ptr<env::Child>> Launch(const env::ChildOptions& /*options*/) override {
      return Error(Code::kNotFound, "");
    }
    std::uint64_t MeasureMemory() override { return 10; }
  } children;
  env::ManualEnv env;
  const auto budget = std::make_shared<ConcurrencyLimiter>(
      ConcurrencyLimiterOptions{.capacity = 80}, env, LimiterMetrics(world_.metrics, "test"));
  const auto downloads = std::make_shared<ConcurrencyLimiter>(
      ConcurrencyLimiterOptions{.capacity = 40}, env, LimiterMetrics(world_.metrics, "share"));
  const auto memory = std::make_shared<ChildMemory>(budget, downloads, children, env, env);
  std::shared_ptr<const void> watch;
  Run(AsWorker([&](Worker& worker) {
    const auto take = [&](ConcurrencyLimiter& limiter) {
      const auto acquire = [&] { return limiter.Acquire(client_, {.amount = 32}); };
      return worker.fiber().Await<Result<ConcurrencyLimiter::Permit>>(acquire).value();
    };
    watch = memory->Watch(take(*budget), take(*downloads), 32, 4);
  }));
  env.Advance(std::chrono::seconds(1));
  EXPECT_EQ(budget->used(), 32U);
  env.Advance(std::chrono::seconds(1));
  EXPECT_EQ(budget->used(), 10U);
  EXPECT_EQ(downloads->used(), 10U);
  watch = nullptr;
  env.Advance(std::chrono::seconds(1));
  EXPECT_EQ(budget->used() + downloads->used(), 0U);
}

TEST_F(AdmissionTest, AChargeEndsWithItsRequestAtTheLatest) {
  std::shared_ptr<const void> cached;
  Run(AsWorker([&](Worker& worker) {
    cached = worker.Charge(1000).value();
    EXPECT_TRUE(worker.Charge(500));
    EXPECT_EQ(services().admission.Describe().memory_bytes, 1000U);
    EXPECT_THAT(worker.Charge(1ULL << 40).error().message(),
                ::testing::HasSubstr("needs 1048576 MiB"));
  }));
  EXPECT_EQ(services().admission.Describe().memory_bytes, 0U);
}

}  // namespace
}  // namespace quorate::service
