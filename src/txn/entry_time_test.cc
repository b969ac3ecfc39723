// Time decreases within a partition's log only after an entry from far in the future.
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "txn/internal/formats/entry_codec.h"
#include "txn/testing/scripted_log.h"
#include "txn/testing/world.h"

namespace quorate::txn {
namespace {

constexpr std::chrono::seconds kBack{30};

// Commits a transaction and returns the time of its entry.
std::int64_t CommitOne(World& world, ScriptedLog* log = nullptr) {
  Transaction set = world.manager().Begin({}).value();
  EXPECT_TRUE(set.StageKey("key", std::nullopt, std::to_string(set.snapshot().lsn().value)));
  const std::string id = set.id().bytes;
  world.manager().Commit(std::move(set),
                         [](const Result<CommitOutcome>& outcome) { EXPECT_TRUE(outcome); });
  world.Run();
  if (log != nullptr) {
    world.RunOnStrand([log] { log->Commit(log->uncommitted()); });
  }
  return world.manager().LocalSnapshot()->FindTransaction(id).value()->time_unix_micros;
}

TEST(EntryTimeTest, DoesNotDecreaseWhenTheClockIsSetBackNorAtARestart) {
  const std::unique_ptr<LogMode> local = NewLocalMode();
  World world(*local, std::nullopt);
  ASSERT_TRUE(world.Open());
  world.Run();
  const std::int64_t first = CommitOne(world);

  world.env().SetWallBack(kBack);
  EXPECT_EQ(CommitOne(world), first);

  world.Stop();
  ASSERT_TRUE(world.Open());
  world.Run();
  EXPECT_EQ(CommitOne(world), first) << "the log has the newest time";

  ASSERT_TRUE(world.manager().SyncObjects());  // Cuts the log.
  world.Run();
  world.Stop();
  ASSERT_TRUE(world.Open());
  world.Run();
  EXPECT_EQ(CommitOne(world), first) << "only the state has it";

  world.env().Advance(2 * kBack);
  EXPECT_GT(CommitOne(world), first);
}

TEST(EntryTimeTest, ATimeFarInTheFutureIsNotInherited) {
  const std::unique_ptr<LogMode> local = NewLocalMode();
  World world(*local, std::nullopt);
  ASSERT_TRUE(world.Open());
  world.Run();
  const std::int64_t wrong = CommitOne(world);

  world.env().SetWallBack(std::chrono::hours(1));
  const std::int64_t right = CommitOne(world);
  EXPECT_LT(right, wrong);
  EXPECT_EQ(right, world.env().WallUnix().count());

  ASSERT_TRUE(world.manager().SyncObjects());  // Cuts the log.
  world.Run();
  world.Stop();
  ASSERT_TRUE(world.Open());
  world.Run();
  world.env().SetWallBack(kBack);
  EXPECT_EQ(CommitOne(world), right) << "a small step back is bridged again";
}

TEST(EntryTimeTest, ANewLeaderContinuesFromTheTimeOfTheLastOne) {
  ScriptedMode mode;
  World world(mode, std::nullopt);
  ASSERT_TRUE(world.Open());
  world.Run();
  world.RunOnStrand([&mode] { mode.log().Lead(); });
  internal::LogRecord ahead;
  ahead.transaction_id = std::string(kTransactionIdBytes, 'x');
  ahead.time_unix_micros = CommitOne(world, &mode.log()) + std::chrono::microseconds(kBack).count();
  const std::int64_t newest = ahead.time_unix_micros;

  world.RunOnStrand([&mode] { mode.log().Depose(); });
  world.RunOnStrand([&] { mode.log().Replace(internal::EncodeRecord(std::move(ahead))); });
  world.RunOnStrand([&mode] { mode.log().Lead(); });

  EXPECT_EQ(CommitOne(world, &mode.log()), newest);
}

}  // namespace
}  // namespace quorate::txn
