#include "cluster/meta/event_feed.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "cluster/testing/world.h"
#include "env/testing/temporary_folder.h"
#include "txn/blocking.h"

namespace quorate::cluster {
namespace {

class EventFeedTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(world_.Open()); }

  EventFeed& feed() { return world_.node->metadata().events; }
  txn::Snapshot Meta() { return txn::AwaitSnapshot(world_.node->meta()).value(); }
  std::string TypesAfter(const std::string& position) {
    std::string types;
    EXPECT_TRUE(
        ForEachEventAfter(Meta(), position, [&](std::string_view, const access::Event& event) {
          types += event.type + (event.is_uncertain ? "?" : "");
          return true;
        }));
    return types;
  }

  const env::TemporaryFolder folder_;
  World world_{folder_.path() + "/data", LogMode::kRaft};
};

TEST_F(EventFeedTest, EventsFollowTheOrderOfCommitsAndDoNotConflict) {
  ASSERT_TRUE(feed().Publish({.type = "a"}));
  const std::string end = FindEndOfFeed(Meta()).value();
  txn::TransactionManager& meta = world_.node->meta();
  txn::TransactionOptions options;
  options.isolation = txn::Isolation::kSerializable;
  txn::Transaction slow = meta.Begin(std::move(options)).value();
  ASSERT_TRUE(feed().Stage(slow, {.type = "c"}));
  ASSERT_TRUE(feed().Stage(slow, {.type = "d"}));
  ASSERT_TRUE(feed().Publish({.type = "b"}));
  ASSERT_TRUE(env::Await<Result<txn::CommitOutcome>>(
      [&](auto done) { meta.Commit(std::move(slow), std::move(done)); }));
  EXPECT_EQ(TypesAfter(end), "bcd");
}

TEST_F(EventFeedTest, KeepsTheNewestEventsAndMarksWhereTheyBegin) {
  ASSERT_TRUE(feed().Publish({.type = "a"}));
  const std::string after_a = FindEndOfFeed(Meta()).value();
  ASSERT_TRUE(feed().Publish({.type = "b"}));
  ASSERT_TRUE(feed().Publish({.type = "c"}));
  ASSERT_TRUE(feed().Poll(2));
  EXPECT_EQ(TypesAfter(""), "bc");
  EXPECT_LE(FindStartOfFeed(Meta()).value(), after_a);
  ASSERT_TRUE(feed().Publish({.type = "d"}));
  ASSERT_TRUE(feed().Poll(2));
  EXPECT_EQ(TypesAfter(FindStartOfFeed(Meta()).value()), "cd");
  EXPECT_GT(FindStartOfFeed(Meta()).value(), after_a);
}

TEST_F(EventFeedTest, AChangeOfAnotherPartitionIsRecordedOnceWithItsOutcome) {
  using Outcome = EventFeed::Outcome;
  for (const auto& [type, outcome] :
       {std::pair("a", Outcome::kCommitted), std::pair("b", Outcome::kNothingDone),
        std::pair("c", Outcome::kUnknown)}) {
    ASSERT_TRUE(feed().RecordAround({.type = type}, [&] {
      EXPECT_TRUE(feed().Poll());
      return outcome;
    }));
  }
  ASSERT_TRUE(feed().Poll());
  EXPECT_EQ(TypesAfter(""), "ac?");
}

}  // namespace
}  // namespace quorate::cluster
