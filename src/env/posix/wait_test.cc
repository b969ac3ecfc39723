#include "env/wait.h"

#include <gtest/gtest.h>

#include "env/thread.h"

namespace quorate::env {
namespace {

constexpr std::chrono::milliseconds kMoment(1);

TEST(Await, ReturnsAValueFromThisThreadOrAnother) {
  EXPECT_EQ(Await<int>([](auto done) { std::move(done)(1); }), 1);
  Thread other;
  const auto value = Await<std::unique_ptr<int>>([&](auto done) {
    other = Thread(
        "test", [done = std::move(done)]() mutable { std::move(done)(std::make_unique<int>(2)); });
  });
  EXPECT_EQ(*value, 2);
}

TEST(Await, EndsAtItsLimitAndReleasesALateValue) {
  const std::stop_source stop;
  stop.request_stop();
  for (const WaitLimit& limit :
       {WaitLimit{.timeout = kMoment}, WaitLimit{.cancelled = OnStop(stop.get_token())}}) {
    Callback<std::shared_ptr<int>> late;
    EXPECT_FALSE(Await<std::shared_ptr<int>>(limit, [&](auto done) { late = std::move(done); }));
    const auto value = std::make_shared<int>();
    std::move(late)(value);
    EXPECT_EQ(value.use_count(), 1);
  }
}

TEST(Await, ADroppedCallbackIsAnUnknownOutcome) {
  EXPECT_EQ(Await<Status>([](auto) {}).error().code(), Code::kOutcomeUnknown);
}

TEST(AwaitDeathTest, AbortsOnAThreadThatMustNotBlock) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto await = [] { AwaitDone([](Task done) { std::move(done)(); }); };
  EXPECT_DEATH(Thread("core", await, Blocking::kForbidden), "blocking_of_thread");
}

TEST(RetryUntil, EndsWithSuccessOrTheLastAttempt) {
  int calls = 0;
  EXPECT_TRUE(RetryUntil({.pause = kMoment}, [&] { return ++calls == 3; }));
  EXPECT_FALSE(RetryUntil({.pause = kMoment, .attempts = 4}, [&] { return ++calls == 0; }));
  EXPECT_EQ(calls, 7);
}

TEST(RetryUntil, TimeoutAndCancellationEndAPause) {
  const auto fail = [] { return false; };
  int polls = 0;
  EXPECT_FALSE(RetryUntil({.pause = std::chrono::hours(1), .timeout = kMoment}, fail));
  EXPECT_FALSE(
      RetryUntil({.pause = std::chrono::hours(1), .cancelled = [&] { return ++polls > 1; }}, fail));
}

}  // namespace
}  // namespace quorate::env
