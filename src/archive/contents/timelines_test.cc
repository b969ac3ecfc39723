#include "archive/contents/timelines.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "archive/contents/positions.h"
#include "archive/contents/restore_test_records.h"
#include "archive/contents/writer_conflict.h"
#include "archive/testing/archive_fixture.h"
#include "archive/write/renew.h"

namespace quorate::archive {
namespace {

class TimelinesTest : public ArchiveFixture {
 protected:
  void SetUp() override {
    ArchiveFixture::SetUp();
    partition_ = world_.Create("a").value()->partition();
  }
  git::ObjectId PushAndArchive(const std::string& content, const Ids& parents = {}) {
    const git::ObjectId commit = Push(*world_.Find("a").value(), content, parents);
    ArchiveAll();
    return commit;
  }
  void DamageLastSegmentOf(std::uint32_t timeline) {
    const SegmentName last = ListTimelines(files_, partition_)->at(timeline).back();
    ASSERT_TRUE(
        world_.files.WriteFile(target_ + "/" + FolderOf(partition_) + last.ToString(), "rotten"));
  }
  void ExpectRestored(const Until& until, const git::ObjectId& main) {
    const Restored restored = Restore(until).at("a");
    EXPECT_TRUE(restored.end);
    EXPECT_THAT(restored.warnings, ::testing::IsEmpty());
    EXPECT_EQ(RestoredMain("a"), main);
  }

  PartitionId partition_;
};

TEST_F(TimelinesTest, OneThatHasNotCaughtUpHidesNoPush) {
  const git::ObjectId second = PushAndArchive("second", {PushAndArchive("first")});
  // As a writer leaves it that has more changes than fit into a segment.
  SegmentName name = ListTimelines(files_, partition_)->at(1).front();
  Segment begun = ReadSegment(files_, partition_, name)->segment;
  name.timeline = begun.timeline = 2;
  begun.refs_digest.clear();
  name.tag = DigestOfFile(begun.Encode());
  ASSERT_TRUE(files_.Write(FolderOf(partition_) + name.ToString(), begun.Encode()));

  EXPECT_THAT(Restore()["a"].end.error().message(),
              ::testing::HasSubstr("timeline 2 is unfinished"));
  EXPECT_EQ(RestoredMain("a"), second);
}

TEST_F(TimelinesTest, OneThatBeganBeforeASecondWriterWasKnownIsReplaced) {
  const git::ObjectId first = PushAndArchive("first");
  const std::int64_t from = Now();
  RollBack([&] { Push(*world_.Find("a").value(), "foreign", {first}); });
  const git::ObjectId second = PushAndArchive("second", {first});
  ASSERT_EQ(ListTimelines(files_, partition_)->size(), 2U);

  Start();
  ASSERT_TRUE(Eventually([&] { return archiver_->Describe().seconds == 0; }));
  txn::TransactionManager& meta = world_.node->meta();
  const WriterConflict writer_conflict{
      .state = WriterConflict::State::kOver, .from = from, .until = Now() + 600'000'000};
  const std::string key = WriterConflictKeyOf(FindArchiveId(*meta.LocalSnapshot()).value());
  ASSERT_TRUE(CommitKeys(meta, {{key, writer_conflict.Encode()}}, {}));
  ASSERT_TRUE(txn::AwaitSnapshot(meta));
  Finish();

  const Timelines timelines = ListTimelines(files_, partition_).value();
  ASSERT_EQ(timelines.size(), 3U);
  EXPECT_EQ(ReadSegment(files_, partition_, timelines.at(3).back())->segment.since, from);
  ExpectRestored({}, second);
}

TEST_F(TimelinesTest, TheFormerOneKeepsAMomentThatWasPrunedSince) {
  const git::ObjectId pruned = PushAndArchive("forced away");
  const Until by_time{.unix_micros = Now()};
  const Until by_entry{.lsn = ListTimelines(files_, partition_)->at(1).back().range.last};
  const git::ObjectId last = PushAndArchive("last");
  ASSERT_GT(world_.node->maintenance()
                .Prune(*world_.Find("a").value(), {.without_archive = true})
                ->objects,
            0U);
  DamageLastSegmentOf(1);
  ArchiveAll();

  ExpectRestored(by_time, pruned);
  ExpectRestored(by_entry, pruned);
  ExpectRestored({}, last);
}

TEST_F(TimelinesTest, ANewOneMakesUpForTheMomentsThatTheFormerOneLost) {
  const git::ObjectId first = PushAndArchive("first");
  const Until moment{.unix_micros = Now()};
  ASSERT_TRUE(files_.Remove(FilesOf(partition_, ".pack").front()));
  PushAndArchive("second", {first});

  ExpectRestored(moment, first);
}

TEST_F(TimelinesTest, DamageHidesNoPushThatARollbackHasLost) {
  const git::ObjectId first = PushAndArchive("first");
  git::ObjectId lost;
  RollBack([&] { lost = PushAndArchive("lost", {first}); });
  const Until moment{.unix_micros = Now()};
  world_.clock.ahead = std::chrono::minutes(1);
  const git::ObjectId next = PushAndArchive("next", {first});
  DamageLastSegmentOf(2);
  ArchiveAll();

  ExpectRestored(moment, lost);
  ExpectRestored({}, next);
}

TEST_F(TimelinesTest, AnEmptyRepositoryGivesUpLostPushesOnlyOnRequest) {
  const auto renew = [this] {
    return Renew(files_, world_.node->metadata(), world_.node->repositories(),
                 *world_.Find("a").value(), world_.clock.WallUnix(), {})
        .value();
  };
  ArchiveAll();
  EXPECT_EQ(renew(), Lsn{});
  git::ObjectId lost;
  RollBack([&] { lost = PushAndArchive("lost"); });
  ASSERT_TRUE(world_.Find("a"));
  ArchiveAll();
  ExpectRestored({}, lost);
  EXPECT_NE(renew(), Lsn{});

  EXPECT_TRUE(Restore().at("a").end);
  EXPECT_EQ(RestoredMain("a"), std::nullopt);
}

}  // namespace
}  // namespace quorate::archive
