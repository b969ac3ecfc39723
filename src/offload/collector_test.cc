#include "offload/collector.h"

#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

#include "offload/rivals.h"
#include "offload/testing/bucket_fixture.h"

namespace quorate::offload {
namespace {

using std::chrono::days;

class CollectorTest : public BucketFixture {
 protected:
  // The bucket has a copy of "old" that no repository names, and that has its mark.
  void LeaveUnusedCopy() {
    UploadAndMove(*art_, "old");
    Remove(*art_, "old");
    ASSERT_TRUE(CollectAfter({}));
  }
  void NameOldCopy() {
    ASSERT_TRUE(txn::RunTransaction(art_->transactions(), {}, [](txn::Transaction& change) {
      return txn::StageLfsCopy(change, {.id = Sha256("old"), .size = 3, .copy = 1});
    }));
  }
};

TEST_F(CollectorTest, DeletesACopyOnlyAfterTheGrace) {
  UploadAndMove(*art_, "needed");
  LeaveUnusedCopy();
  world_.clock.ahead = days(100);
  ASSERT_TRUE(Collect(parts_->place, parts_->ownership, parts_->rivals, parts_->repairs));
  ASSERT_TRUE(CollectAfter(days(13)));
  EXPECT_TRUE(BucketHas("old"));
  ASSERT_TRUE(CollectAfter(days(2)));
  EXPECT_FALSE(BucketHas("old"));
  EXPECT_TRUE(BucketHas("needed"));
}

TEST_F(CollectorTest, KeepsACopyThatASleepingRepositoryShares) {
  UploadAndMove(*world_.Create("other").value(), "old");
  LeaveUnusedCopy();
  Stop();
  ASSERT_TRUE(world_.Open());
  Start();
  ASSERT_TRUE(CollectAfter(days(15)));
  ASSERT_TRUE(CollectAfter(days(15)));
  EXPECT_TRUE(BucketHas("old"));
  ASSERT_TRUE(world_.Delete("other"));
  ASSERT_TRUE(CollectAfter({}));
  ASSERT_TRUE(CollectAfter(days(15)));
  EXPECT_FALSE(BucketHas("old"));
}

TEST_F(CollectorTest, BeginsTheGraceAgainIfARepositoryHasGoneBack) {
  LeaveUnusedCopy();
  NameOldCopy();
  ASSERT_TRUE(CollectAfter(days(15)));
  Remove(*art_, "old");
  ASSERT_TRUE(CollectAfter(days(15)));
  EXPECT_TRUE(BucketHas("old"));
}

TEST_F(CollectorTest, BeginsTheGraceAgainAfterARecovery) {
  LeaveUnusedCopy();
  ASSERT_TRUE(SetKey(KeyOf(kUnusedKeys, {.stem = Sha256("old").ToHex()}), "another-epoch 0"));
  ASSERT_TRUE(CollectAfter(days(15)));
  EXPECT_TRUE(BucketHas("old"));
  ASSERT_TRUE(CollectAfter(days(15)));
  EXPECT_FALSE(BucketHas("old"));
}

TEST_F(CollectorTest, GivesANewUserAnotherCopyThanAMarkedOne) {
  LeaveUnusedCopy();
  UploadAndMove(*art_, "old");
  EXPECT_EQ(RecordOf(*art_, "old").copy, 2U);
  ASSERT_TRUE(CollectAfter(days(15)));
  EXPECT_FALSE(BucketHas("old"));
  EXPECT_TRUE(Keeps(*art_, "old"));
}

TEST_F(CollectorTest, KeepsACopyWhoseNameIsStillToBeCommitted) {
  const archive::BucketCopy copy =
      parts_->writer.Store({.id = Sha256("slow"), .size = 4}, Give("slow")).value();
  for (int round = 0; round < 3; ++round) {
    ASSERT_TRUE(CollectAfter(days(15)));
  }
  EXPECT_TRUE(BucketHas("slow", copy.number));
}

TEST_F(CollectorTest, DeletesNothingWhileARivalRuns) {
  LeaveUnusedCopy();
  for (int round = 0; round < 3; ++round) {
    ASSERT_TRUE(
        world_.files.WriteFile(options_.place.target + "/owners/" + std::to_string(round), "\n"));
    EXPECT_FALSE(PurgeCopies(parts_->place, parts_->rivals, *art_, {Sha256("old")}, {}));
    ASSERT_TRUE(CollectAfter(days(15)));
    EXPECT_TRUE(parts_->rivals.HasRecent().value());
  }
  ASSERT_TRUE(CollectAfter(days(13)));
  EXPECT_FALSE(parts_->rivals.HasRecent().value());
  EXPECT_TRUE(BucketHas("old"));
  ASSERT_TRUE(CollectAfter(days(2)));
  EXPECT_FALSE(BucketHas("old"));
}

TEST_F(CollectorTest, DeletesNothingWhileARepositoryCannotBeRead) {
  LeaveUnusedCopy();
  AnswerWith(*world_.node, [](const Question& question) {
    return Answer{.replicas = std::vector<ReplicaFiles>(question.partitions.size())};
  });
  EXPECT_TRUE(CollectAfter(days(15)).error().message().contains("too few replicas"));
  EXPECT_TRUE(BucketHas("old"));
}

TEST_F(CollectorTest, APurgeDeletesAtOnceWhatNoOtherRepositoryNames) {
  const Handle other = world_.Create("other").value();
  UploadAndMove(*other, "secret");
  UploadAndMove(*art_, "secret");
  Remove(*art_, "secret");
  ASSERT_TRUE(PurgeCopies(parts_->place, parts_->rivals, *art_, {Sha256("secret")}, {}));
  EXPECT_TRUE(Keeps(*other, "secret"));
  const txn::LfsFile file = RecordOf(*other, "secret");
  Remove(*other, "secret");
  ASSERT_TRUE(PurgeCopies(parts_->place, parts_->rivals, *other, {Sha256("secret")}, {}));
  EXPECT_FALSE(BucketHas("secret"));
  // A download that the purge has interrupted must not start a repair.
  EXPECT_FALSE(parts_->repairs.Examine(file).value());
  EXPECT_EQ(CountDamaged(), 0U);
}

TEST_F(CollectorTest, DeletesNothingThatAReplicaWhichIsSetAsideMayName) {
  const PartitionId other = world_.Create("other").value()->partition();
  Stop();
  ASSERT_TRUE(world_.SetAsideUnchosen(other));
  ASSERT_TRUE(world_.Open());
  Start();
  ASSERT_TRUE(parts_->ownership.Establish());
  ASSERT_TRUE(parts_->rivals.Watch());
  art_ = world_.Find("art").value();
  LeaveUnusedCopy();
  ASSERT_TRUE(CollectAfter(days(15)));
  const Status purged = PurgeCopies(parts_->place, parts_->rivals, *art_, {Sha256("old")}, {});
  EXPECT_TRUE(!purged && purged.error().message().contains("set aside"));
  EXPECT_TRUE(BucketHas("old"));
  EXPECT_FALSE(HasReplicasSetAside(*world_.node, other));
}

TEST_F(CollectorTest, FindsAMissingCopyAtOnceAndChangedBytesWithinTheInterval) {
  options_.check_interval = days(90);
  UploadAndMove(*art_, "missing");
  UploadAndMove(*art_, "changed");
  std::filesystem::remove(PathOf("missing"));
  ASSERT_TRUE(world_.files.WriteFile(PathOf("changed"), "chanted"));
  ASSERT_TRUE(CollectAfter({}));
  EXPECT_EQ(CountDamaged(), 1U);
  for (int round = 0; round < 9; ++round) {
    ASSERT_TRUE(CollectAfter(days(10)));
  }
  EXPECT_EQ(CountDamaged(), 2U);
  Remove(*art_, "missing");
  ASSERT_TRUE(CollectAfter({}));
  EXPECT_EQ(CountDamaged(), 1U);
}

TEST_F(CollectorTest, AGlanceFindsAMissingCopy) {
  for (const std::string bytes : {"intact", "missing"}) {
    UploadAndMove(*art_, bytes);
    parts_->repairs.Glance(RecordOf(*art_, bytes));
  }
  std::filesystem::remove(PathOf("missing"));
  ASSERT_TRUE(parts_->repairs.Run());
  EXPECT_EQ(CountDamaged(), 1U);
}

TEST_F(CollectorTest, FindsDamageThatFollowsARepairAtOnce) {
  UploadAndMove(*art_, "twice");
  const txn::LfsFile file = RecordOf(*art_, "twice");
  for (int turn = 0; turn < 2; ++turn) {
    std::filesystem::remove(PathOf("twice"));
    parts_->repairs.Suspect(file);
    ASSERT_TRUE(parts_->repairs.Run());
    ASSERT_EQ(CountDamaged(), 1U);
    ASSERT_TRUE(parts_->writer.Repair(file, Give("twice")));
  }
}

TEST_F(CollectorTest, ReportsADeletedCopyThatARepositoryNamesAgain) {
  LeaveUnusedCopy();
  ASSERT_TRUE(CollectAfter(days(15)));
  NameOldCopy();
  ASSERT_TRUE(CollectAfter({}));
  EXPECT_EQ(CountDamaged(), 1U);
}

TEST_F(CollectorTest, RepairsFromTheCacheOnlyWithTheRightBytes) {
  for (const std::string bytes : {"right", "wrong"}) {
    UploadAndMove(*art_, bytes);
    parts_->cache.Put({.id = Sha256(bytes), .family = art_->partition()}, "right",
                      parts_->cache.generation());
    std::filesystem::remove(PathOf(bytes));
  }
  ASSERT_TRUE(CollectAfter({}));
  ASSERT_TRUE(parts_->repairs.Run());
  EXPECT_TRUE(BucketHas("right"));
  EXPECT_FALSE(world_.files.Exists(PathOf("wrong")));
  EXPECT_EQ(CountDamaged(), 1U);
}

}  // namespace
}  // namespace quorate::offload
