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

#include "env/testing/fake_metrics.h"
#include "env/testing/manual_env.h"

namespace quorate::service {
namespace {

class ConcurrencyLimiterTest : public testing::Test {
 protected:
  void Make(ConcurrencyLimiterOptions options) {
    gate_ =
        std::make_unique<ConcurrencyLimiter>(options, env_, metrics_.GetGauge("running", "", {}));
  }

  // Asks for a permit. permits_ keeps the permits in the order in which they are granted, and log_
  // has the names of the clients.
  void Ask(const std::string& name, std::stop_token cancelled = {}) {
    asio::co_spawn(context_, AskFor(name, std::move(cancelled)), asio::detached);
    Run();
  }
  Awaitable<void> AskFor(std::string name, std::stop_token cancelled) {
    net::Client& client = *clients_.try_emplace(name, MakeClient(name)).first->second;
    Result<ConcurrencyLimiter::Permit> permit =
        co_await gate_->Acquire(client, std::move(cancelled));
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
  Make({.running_max = 1, .waiting_max = 2, .wait_max = std::chrono::hours(1)});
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
  Make({.running_max = 1, .waiting_max = 1, .wait_max = std::chrono::hours(1)});
  Ask("first");
  Ask("second");
  Ask("third");

  EXPECT_EQ(log_, "first runs\nthird is refused\n");

  permits_.front().reset();
  Run();
  EXPECT_EQ(log_, "first runs\nthird is refused\nsecond runs\n");
}

TEST_F(ConcurrencyLimiterTest, AWaitThatIsTooLongEndsInARefusalAndTakesNoPlace) {
  Make({.running_max = 1, .waiting_max = 1, .wait_max = std::chrono::milliseconds(0)});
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
  Make({.running_max = 1, .waiting_max = 1, .wait_max = std::chrono::hours(1)});
  Ask("first");
  std::stop_source gone;
  Ask("second", gone.get_token());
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
  Make({.running_max = 2, .waiting_max = 2, .wait_max = std::chrono::hours(1)});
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
  Make({.running_max = 1, .waiting_max = 1, .wait_max = std::chrono::hours(1)});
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

}  // namespace
}  // namespace quorate::service
