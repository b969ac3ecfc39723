#include "service/admission/concurrency_limiter.h"

#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "base/testing/prng.h"
#include "env/testing/fake_metrics.h"
#include "env/testing/manual_env.h"

namespace quorate::service {
namespace {

class ConcurrencyLimiterTest : public testing::Test {
 public:
  ~ConcurrencyLimiterTest() override {
    while (!permits_.empty()) {  // Lets the waiters end.
      permits_.clear();
      Run();
    }
  }

 protected:
  // Returns who runs then.
  std::string Return(std::size_t permit) {
    log_.clear();
    permits_.at(permit).reset();
    Run();
    return log_;
  }
  void Make(ConcurrencyLimiterOptions options) {
    gate_ = std::make_unique<ConcurrencyLimiter>(
        options, env_, LimiterMetrics(metrics_, "test", &metrics_.GetGauge("running", "", {})));
  }

  // Asks for a permit. permits_ keeps the permits in the order in which they are granted, and log_
  // has the names of the clients. Names that differ only in a number belong to one caller.
  void Ask(const std::string& name, Demand demand = {}) {
    asio::co_spawn(context_, AskFor(name, std::move(demand)), asio::detached);
    Run();
  }
  Awaitable<void> AskFor(std::string name, Demand demand) {
    net::Client& client = *clients_.try_emplace(name, MakeClient(name)).first->second;
    client.set_origin({.caller = name.substr(0, name.find_first_of("0123456789"))});
    Result<ConcurrencyLimiter::Permit> permit = co_await gate_->Acquire(client, std::move(demand));
    log_ += name + (permit ? " runs\n" : " is refused\n");
    if (permit) {
      permits_.push_back(std::make_unique<ConcurrencyLimiter::Permit>(std::move(*permit)));
    }
  }
  std::unique_ptr<net::Client> MakeClient(const std::string& name) {
    return std::make_unique<net::Client>([this, name] { log_ += name + " is cut off\n"; });
  }
  void Run() {
    context_.restart();
    context_.poll();
  }

  env::ManualEnv env_;
  std::map<std::string, std::unique_ptr<net::Client>> clients_;
  asio::io_context context_;
  env::FakeMetrics metrics_;
  std::unique_ptr<ConcurrencyLimiter> gate_;
  std::vector<std::unique_ptr<ConcurrencyLimiter::Permit>> permits_;
  std::string log_;
};

TEST_F(ConcurrencyLimiterTest, WhoeverFindsNoPlaceWaitsForTheNextInOrder) {
  Make({.capacity = 1, .waiting_max = 2, .wait_max = std::chrono::hours(1)});
  Ask("first");
  Ask("second");
  Ask("third");
  EXPECT_EQ(log_, "first runs\n");

  permits_.front().reset();
  Run();
  EXPECT_EQ(log_, "first runs\nsecond runs\n");
  EXPECT_EQ(metrics_.Value("running"), 1);

  permits_.back().reset();
  Run();
  EXPECT_EQ(log_, "first runs\nsecond runs\nthird runs\n");

  permits_.back().reset();
  EXPECT_EQ(metrics_.Value("running"), 0);
}

TEST_F(ConcurrencyLimiterTest, BeyondTheQueueRequestsAreRefused) {
  Make({.capacity = 1, .waiting_max = 1, .wait_max = std::chrono::hours(1)});
  Ask("first");
  Ask("second");
  Ask("third");

  EXPECT_EQ(log_, "first runs\nthird is refused\n");

  permits_.front().reset();
  Run();
  EXPECT_EQ(log_, "first runs\nthird is refused\nsecond runs\n");
}

TEST_F(ConcurrencyLimiterTest, AWaitThatIsTooLongEndsInARefusalAndTakesNoPlace) {
  Make({.capacity = 1, .waiting_max = 1, .wait_max = std::chrono::milliseconds(0)});
  Ask("first");
  Ask("second");
  context_.restart();
  context_.run();  // Returns after the timer has fired.
  EXPECT_EQ(log_, "first runs\nsecond is refused\n");

  permits_.front().reset();
  Ask("third");

  EXPECT_EQ(log_, "first runs\nsecond is refused\nthird runs\n");
}

TEST_F(ConcurrencyLimiterTest, AClientThatLeavesGivesUpItsTurn) {
  Make({.capacity = 1, .waiting_max = 1, .wait_max = std::chrono::hours(1)});
  Ask("first");
  std::stop_source gone;
  Ask("second", {.cancelled = gone.get_token()});
  gone.request_stop();
  context_.restart();
  context_.run();  // Returns after the waiter has noticed.
  EXPECT_EQ(log_, "first runs\nsecond is refused\n");

  Ask("third");
  permits_.front().reset();
  Run();
  EXPECT_EQ(log_, "first runs\nsecond is refused\nthird runs\n");
}

TEST_F(ConcurrencyLimiterTest, AnOverdueClientLosesItsPlaceToOneThatWaits) {
  using std::chrono::seconds;
  Make({.capacity = 2, .waiting_max = 2, .wait_max = std::chrono::hours(1)});
  Ask("first");
  Ask("second");
  const net::Client::Wait first(*clients_["first"], net::Client::Side::kReads, seconds(60));
  const net::Client::Wait second(*clients_["second"], net::Client::Side::kSends, seconds(50));
  env_.Advance(seconds(100));
  gate_->Evict();
  EXPECT_EQ(log_, "first runs\nsecond runs\n");  // No request waits for a permit.

  Ask("third");
  gate_->Evict();  // One request waits, and one permit will be returned soon.
  EXPECT_EQ(log_, "first runs\nsecond runs\nsecond is cut off\n");

  permits_.back().reset();
  Run();
  EXPECT_EQ(log_, "first runs\nsecond runs\nsecond is cut off\nthird runs\n");
}

TEST_F(ConcurrencyLimiterTest, AClientThatKeepsItsPaceKeepsItsPlace) {
  Make({.capacity = 1, .waiting_max = 1, .wait_max = std::chrono::hours(1)});
  Ask("first");
  const net::Client::Wait first(*clients_["first"], net::Client::Side::kReads,
                                std::chrono::seconds(60));
  Ask("second");
  env_.Advance(std::chrono::seconds(59));
  gate_->Evict();
  EXPECT_EQ(log_, "first runs\n");

  env_.Advance(std::chrono::seconds(1));
  gate_->Evict();
  EXPECT_EQ(log_, "first runs\nfirst is cut off\n");
}

TEST_F(ConcurrencyLimiterTest, OneCallerGetsAllButTheLastPlace) {
  Make({.capacity = 4});
  for (const char* const name : {"ci1", "ci2", "ci3", "ci4", "ann"}) {
    Ask(name);
  }
  EXPECT_EQ(log_, "ci1 runs\nci2 runs\nci3 runs\nann runs\n");
  EXPECT_EQ(Return(3), "");
  EXPECT_EQ(Return(0), "ci4 runs\n");
}

TEST_F(ConcurrencyLimiterTest, CallersTakeTurns) {
  Make({.capacity = 1});
  for (const char* const name : {"ci1", "ci2", "ci3", "ann1", "ann2"}) {
    Ask(name);
  }
  EXPECT_EQ(Return(0), "ann1 runs\n");
  EXPECT_EQ(Return(1), "ci2 runs\n");
  EXPECT_EQ(Return(2), "ann2 runs\n");
}

TEST_F(ConcurrencyLimiterTest, OneCallerCannotFillTheQueue) {
  Make({.capacity = 1, .waiting_max = 8});
  for (int i = 0; i <= 8; ++i) {
    Ask("ci" + std::to_string(i));
  }
  Ask("ann");
  EXPECT_EQ(log_, "ci0 runs\nci8 is refused\n");
  EXPECT_EQ(Return(0), "ann runs\n");
}

TEST_F(ConcurrencyLimiterTest, ReadersLeaveTheReserveOfPushes) {
  Make({.capacity = 80, .push_reserve = 10});
  Ask("ci", {.amount = 60});
  Ask("ann", {.amount = 10});
  Ask("bob1");
  Ask("bob2", {.amount = 10, .is_push = true});
  EXPECT_EQ(log_, "ci runs\nann runs\nbob2 runs\n");
}

TEST_F(ConcurrencyLimiterTest, PushesLeaveTheReserveOfOtherCallers) {
  Make({.capacity = 80, .push_reserve = 10});
  Ask("ci1", {.amount = 60, .is_push = true});
  Ask("ci2", {.amount = 10, .is_push = true});
  Ask("ci3", {.is_push = true});
  Ask("ann", {.amount = 10});
  EXPECT_EQ(log_, "ci1 runs\nci2 runs\nann runs\n");
}

TEST_F(ConcurrencyLimiterTest, SmallDemandsDoNotStarveALargeOne) {
  Make({.capacity = 80});
  for (const char* const name : {"ci1", "ci2", "ci3", "ci4"}) {
    Ask(name, {.amount = 20});
  }
  Ask("ann", {.amount = 50});
  EXPECT_EQ(Return(0), "");
  EXPECT_EQ(Return(1), "ann runs\n");
}

TEST_F(ConcurrencyLimiterTest, ACallerThatStarvesALargeDemandLosesItsSlowestClient) {
  Make({.capacity = 80});
  Ask("ci1", {.amount = 35});
  Ask("ci2", {.amount = 35, .is_for_buffer = true});
  const net::Client::Wait clone(*clients_["ci1"], net::Client::Side::kReads, std::chrono::hours(1));
  Ask("ci3", {.amount = 35});
  const net::Client::Wait slow(*clients_["ci2"], net::Client::Side::kReads, std::chrono::hours(1));
  env_.Advance(std::chrono::seconds(5));
  Ask("ann", {.amount = 20});
  EXPECT_EQ(log_, "ci1 runs\nci2 runs\n");
  env_.Advance(std::chrono::seconds(5));
  gate_->Evict();
  EXPECT_EQ(log_, "ci1 runs\nci2 runs\nci2 is cut off\n");
  EXPECT_EQ(Return(1), "ann runs\n");
}

TEST_F(ConcurrencyLimiterTest, ARequestThatGrowsPassesThoseThatWaitForIt) {
  Make({.capacity = 80});
  Ask("ci1", {.amount = 40});
  Ask("ci2", {.amount = 40});
  Ask("ci1", {.amount = 35});
  EXPECT_EQ(log_, "ci1 runs\nci1 runs\n");
}

TEST_F(ConcurrencyLimiterTest, AnOverdraftLeavesTheReserves) {
  Make({.capacity = 80});
  Ask("ci1", {.amount = 10});
  gate_->SetOverdraft(1000);
  Ask("ci2", {.amount = 10});
  Ask("ann", {.amount = 10});
  Ask("bob", {.amount = 10});
  EXPECT_EQ(log_, "ci1 runs\nann runs\n");
  gate_->SetOverdraft(0);
  Run();
  EXPECT_EQ(log_, "ci1 runs\nann runs\nbob runs\nci2 runs\n");
}

TEST_F(ConcurrencyLimiterTest, RandomDemandsAreAllServedWithinTheCapacity) {
  constexpr std::size_t kRequests = 2000;
  Make({.capacity = 80, .push_reserve = 10});
  Prng prng(1);
  std::size_t asked = 0;
  for (std::size_t served = 0; served < kRequests;) {
    if (asked < kRequests && (asked == served || prng.OneIn(2))) {
      Ask(std::string(1 + prng.Below(5), 'c') + std::to_string(asked++),
          {.amount = 1 + prng.Below(prng.OneIn(5) ? 60 : 8), .is_push = prng.OneIn(4)});
    } else {
      ASSERT_FALSE(permits_.empty()) << "requests wait although nothing is held";
      Return(prng.Below(permits_.size()));
      served += std::erase(permits_, nullptr);
    }
    ASSERT_LE(gate_->used(), 80U);
  }
  EXPECT_EQ(metrics_.Value("running"), 0);
}

}  // namespace
}  // namespace quorate::service
