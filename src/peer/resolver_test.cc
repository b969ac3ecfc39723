#include "peer/resolver.h"

#include <gtest/gtest.h>

#include <atomic>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <memory>
#include <mutex>

namespace quorate::peer {
namespace {

class ResolverTest : public testing::Test {
 protected:
  static constexpr std::chrono::hours kNever{1};

  void Start(ResolverOptions options) {
    options.look_up = [this](const std::string&) -> Result<IpAddresses> {
      ++look_ups_;
      const std::lock_guard lock(name_server_);
      return answer_.empty() ? Result<IpAddresses>(Error(Code::kUnavailable, "no such name"))
                             : Result<IpAddresses>(answer_);
    };
    resolver_ = std::make_unique<Resolver>(std::move(options));
  }
  void Answer(const std::vector<std::string>& addresses) {
    answer_.clear();
    for (const std::string& address : addresses) {
      answer_.push_back(boost::asio::ip::make_address(address));
    }
  }
  static std::string First(const Result<Endpoints>& found) {
    return found ? found->front().address().to_string() : found.error().message();
  }
  // The caller's deadline passes after `polls`. Its io_context is gone when a late look-up ends.
  std::string Resolve(const std::string& host, int polls = 1'000'000) {
    boost::asio::io_context context;
    std::string first;
    const auto run = [&]() -> boost::asio::awaitable<void> {
      const HostPort target{.host = host, .port = 1};
      const std::function<bool()> expired = [&polls] { return polls-- == 0; };
      first = First(co_await resolver_->Resolve(target, expired));
    };
    boost::asio::co_spawn(context, run(), [](const std::exception_ptr&) {});
    context.run();
    return first;
  }
  std::string AwaitFresh(const std::string& host) {
    return First(resolver_->ResolveWithin({.host = host, .port = 1}, kNever));
  }

  std::mutex name_server_;  // Look-ups hang while a test holds it.
  IpAddresses answer_{boost::asio::ip::make_address("10.0.0.1")};
  std::atomic<int> look_ups_ = 0;
  std::unique_ptr<Resolver> resolver_;
};

TEST_F(ResolverTest, LooksUpNeitherNumbersNorFreshNames) {
  Start({.reuse = kNever});
  EXPECT_EQ(Resolve("::1"), "::1");
  EXPECT_EQ(Resolve("a"), "10.0.0.1");
  EXPECT_EQ(Resolve("a"), "10.0.0.1");
  EXPECT_EQ(look_ups_, 1);
}

TEST_F(ResolverTest, AFailureKeepsTheLastGoodAddress) {
  Start({.reuse = {}, .patience = kNever});
  EXPECT_EQ(Resolve("a"), "10.0.0.1");
  Answer({"10.0.0.2"});
  EXPECT_EQ(Resolve("a"), "10.0.0.2");
  Answer({});
  EXPECT_EQ(Resolve("a"), "10.0.0.2");
  EXPECT_EQ(Resolve("b"), "look up b: no such name");
}

TEST_F(ResolverTest, CallersShareALookUpThatHangsAndALateAnswerCounts) {
  Start({.reuse = {}, .patience = std::chrono::milliseconds(5)});
  EXPECT_EQ(Resolve("a"), "10.0.0.1");
  std::unique_lock hang(name_server_);
  EXPECT_EQ(Resolve("a"), "10.0.0.1");
  EXPECT_EQ(Resolve("a"), "10.0.0.1");
  EXPECT_EQ(First(resolver_->ResolveWithin({"a", 1}, std::chrono::milliseconds(5))), "10.0.0.1");
  EXPECT_LE(look_ups_, 2);
  Answer({"10.0.0.2"});
  hang.unlock();
  EXPECT_EQ(AwaitFresh("a"), "10.0.0.2");
}

TEST_F(ResolverTest, ANewNameWaitsUntilTheDeadlineOfItsCaller) {
  Start({.patience = {}});
  const std::lock_guard hang(name_server_);
  EXPECT_EQ(Resolve("a", /*polls=*/3), "look up a: no answer in time");
  EXPECT_EQ(First(resolver_->ResolveWithin({"a", 1}, std::chrono::milliseconds(5))),
            "look up a: no answer in time");
}

TEST_F(ResolverTest, TheOrderOfTheSystemHoldsUntilAnAddressIsPreferred) {
  Start({.reuse = {}, .patience = kNever});
  Answer({"10.0.0.2", "fd00::1", "10.0.0.1"});
  EXPECT_EQ(Resolve("a"), "10.0.0.2");
  EXPECT_EQ(Resolve("a"), "10.0.0.2");
  resolver_->Prefer("a", boost::asio::ip::make_address("fd00::1"));
  EXPECT_EQ(Resolve("a"), "fd00::1");
  Answer({"10.0.0.3", "10.0.0.1"});
  EXPECT_EQ(Resolve("a"), "10.0.0.3");
}

TEST_F(ResolverTest, TheTableIsBounded) {
  Start({.reuse = {}, .patience = kNever, .names_max = 2});
  for (const char* host : {"a", "b", "a", "c"}) {
    EXPECT_EQ(Resolve(host), "10.0.0.1");
  }
  Answer({});
  EXPECT_EQ(Resolve("a"), "10.0.0.1");
  EXPECT_EQ(Resolve("b"), "look up b: no such name");
  const std::lock_guard hang(name_server_);
  Resolve("a", /*polls=*/1);
  Resolve("b", /*polls=*/1);
  EXPECT_EQ(Resolve("c"), "look up c: too many names are being looked up");
}

}  // namespace
}  // namespace quorate::peer
