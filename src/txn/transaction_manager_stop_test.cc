#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <utility>

#include "txn/testing/scripted_log.h"
#include "txn/testing/world.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {
namespace {

// Its followers answer, and store nothing.
TEST(TransactionManagerStopTest, ALeaderStopsAfterAWhileThoughNothingIsCommitted) {
  ScriptedMode mode;
  World world(mode, std::nullopt);
  ASSERT_TRUE(world.Open());
  world.Run();
  world.RunOnStrand([&mode] { mode.log().Lead(); });
  Transaction transaction = world.manager().Begin({}).value();
  ASSERT_TRUE(transaction.StageKey("key", std::nullopt, "value"));
  std::optional<Code> told;
  world.manager().Commit(std::move(transaction), [&told](const Result<CommitOutcome>& outcome) {
    told = outcome ? std::nullopt : std::optional(outcome.error().code());
  });
  world.Run();

  bool stopped = false;
  world.manager().Stop([&stopped] { stopped = true; });
  world.Run();
  for (const bool expected : {false, true}) {
    world.env().Advance(std::chrono::seconds(3));
    world.manager().RetryCommits();
    world.Run();
    EXPECT_EQ(stopped, expected);
  }
  EXPECT_EQ(told, Code::kOutcomeUnknown);
}

}  // namespace
}  // namespace quorate::txn
