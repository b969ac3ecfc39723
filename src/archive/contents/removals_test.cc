#include "archive/contents/removals.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "archive/testing/archive_fixture.h"

namespace quorate::archive {
namespace {

class RemovalsTest : public OneRepositoryFixture {
 protected:
  // Moves main to a commit that the store does not have, as after the loss of its pack.
  void PushLost() {
    const git::ObjectId lost = git::MakeSmallPush(repository_->format(), "lost", {}).commit;
    Commit(*repository_, [&](txn::Transaction& transaction) {
      return transaction.StageRef(Move(*repository_, kMain, lost));
    });
  }
  void Prune() { ASSERT_GT(world_.node->maintenance().Prune(*repository_, {})->objects, 0U); }
  Result<std::set<git::ObjectId>> Find() {
    const txn::Snapshot snapshot = txn::AwaitSnapshot(repository_->transactions()).value();
    const txn::Consumer reader = {.repository = repository_->id(), .name = "", .acknowledged = {}};
    return FindRemoved(*repository_, txn::ReadChanges(snapshot, reader, 100).value());
  }
};

TEST_F(RemovalsTest, ALostObjectIsReportedAndNotArchivedAsRemoved) {
  PushLost();
  Start();

  EXPECT_TRUE(Fails("neither pruned nor purged"));
  EXPECT_GT(archiver_->Describe().seconds, 0U);
  EXPECT_THAT(FilesOf(repository_->partition(), ""), ::testing::IsEmpty());
}

TEST_F(RemovalsTest, AnEarlierRemovalDoesNotExplainAFormerValue) {
  Push(*repository_, "forced away");
  Push(*repository_, "kept");
  Prune();
  PushLost();
  Push(*repository_, "last");

  EXPECT_EQ(Find().error().code(), Code::kCorruption);
}

TEST_F(RemovalsTest, ARemovalCountsAfterItsBytesAreGone) {
  const git::ObjectId secret = Push(*repository_, "password");
  Push(*repository_, "clean");
  ASSERT_TRUE(
      world_.node->maintenance().Purge(*repository_, {secret}, {}, [](std::string_view) {}));
  ASSERT_FALSE(repository_->objects().IsDropped(secret));

  EXPECT_THAT(Find().value(), ::testing::ElementsAre(secret));
}

}  // namespace
}  // namespace quorate::archive
