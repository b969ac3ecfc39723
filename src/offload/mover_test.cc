#include "offload/mover.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <functional>
#include <string>
#include <tuple>

#include "archive/contents/archived_state.h"
#include "base/testing/eventually.h"
#include "offload/testing/bucket_fixture.h"

namespace quorate::offload {
namespace {

using MoverTest = BucketFixture;

TEST_F(MoverTest, MovesAFileAndBringsItBack) {
  const std::string large(1 << 20, 'x');
  Upload(*art_, large);
  Upload(*art_, "");
  ASSERT_TRUE(
      Eventually([&] { return parts_->mover.Run() && RecordOf(*art_, large).is_in_bucket(); }));
  EXPECT_TRUE(BucketHas(large));
  EXPECT_FALSE(RecordOf(*art_, "").is_in_bucket());
  EXPECT_TRUE(Eventually(
      [&] { return !world_.files.Exists(art_->objects().lfs().PathOf(Sha256(large))); }));
  ASSERT_TRUE(SetKey(kRecallKey, "1"));
  ASSERT_TRUE(
      Eventually([&] { return parts_->mover.Run() && !RecordOf(*art_, large).is_in_bucket(); }));
  EXPECT_TRUE(Keeps(*art_, large));
  EXPECT_EQ(RecordOf(*art_, large).added_unix_micros, 1);
}

TEST_F(MoverTest, MovesOnlyWhatTheArchiveHas) {
  Upload(*art_, "archived");
  const Lsn archived = txn::AwaitSnapshot(art_->transactions())->lsn();
  Upload(*art_, "new");
  options_.archive.target = "/archive";
  EXPECT_EQ(Move(*art_).error().code(), Code::kConflict);
  const auto change =
      archive::FindStamp(world_.node->repositories().ReadStored("art").value(), archived).value();
  archive::ArchivedPosition position{.archive = "id",
                                     .transaction_id = change.value().transaction_id};
  position.segment.range = {.after = {}, .last = archived};
  ASSERT_TRUE(SetKey(cluster::kArchiveIdKey, "is id /archive"));
  ASSERT_TRUE(SetKey(archive::PositionKeyOf(art_->partition()), position.Encode()));
  ASSERT_TRUE(Move(*art_));
  EXPECT_TRUE(RecordOf(*art_, "archived").is_in_bucket());
  EXPECT_FALSE(RecordOf(*art_, "new").is_in_bucket());
}

TEST_F(MoverTest, KeepsAFileThatTheBucketDoesNotReturn) {
  Upload(*art_, "model");
  bucket_.after_rename = [this](const std::string& path) {
    ASSERT_TRUE(world_.files.WriteFile(path, "modem"));
  };
  EXPECT_EQ(Move(*art_).error().code(), Code::kUnavailable);
  EXPECT_FALSE(RecordOf(*art_, "model").is_in_bucket());
}

TEST_F(MoverTest, KeepsAFileIfTheFolderLosesItsMountMeanwhile) {
  Upload(*art_, "model");
  bucket_.after_rename = [this](const std::string&) {
    std::filesystem::remove(options_.place.target + "/quorate-lfs");
  };
  EXPECT_FALSE(Move(*art_));
  EXPECT_FALSE(RecordOf(*art_, "model").is_in_bucket());
}

TEST_F(MoverTest, DoesNotBringBackAFileThatWasRemovedMeanwhile) {
  Upload(*art_, "secret");
  bucket_.after_rename = [this](const std::string&) { Remove(*art_, "secret"); };
  ASSERT_TRUE(Move(*art_));
  EXPECT_EQ(RecordOf(*art_, "secret"), txn::LfsFile());
}

TEST_F(MoverTest, PassesOverAFileThatIsDamagedOnTheDisk) {
  Upload(*art_, "damaged");
  Upload(*art_, "intact");
  ASSERT_TRUE(RecordOf(*art_, "intact").size > 0);
  ASSERT_TRUE(world_.files.WriteFile(art_->objects().lfs().PathOf(Sha256("damaged")), "changed"));
  ASSERT_TRUE(Move(*art_));
  EXPECT_TRUE(RecordOf(*art_, "intact").is_in_bucket());
  EXPECT_FALSE(RecordOf(*art_, "damaged").is_in_bucket());
  EXPECT_FALSE(world_.files.Exists(PathOf("damaged")));
}

TEST_F(MoverTest, ReadsADamagedCopyAgainOnlyAfterItsExamination) {
  for (const std::string bytes : {"examined", "waiting"}) {
    UploadAndMove(*art_, bytes);
    std::filesystem::remove(PathOf(bytes));
  }
  ASSERT_TRUE(SetKey(kRecallKey, "1"));
  ASSERT_TRUE(Eventually(
      [&] { return parts_->mover.Run() && parts_->repairs.ListSuspects().size() == 2; }));
  for (const std::string bytes : {"examined", "waiting"}) {
    ASSERT_TRUE(world_.files.WriteFile(PathOf(bytes), bytes));
  }
  ASSERT_TRUE(parts_->repairs.Run());
  parts_->repairs.Suspect(RecordOf(*art_, "waiting"));

  EXPECT_TRUE(Eventually(
      [&] { return parts_->mover.Run() && !RecordOf(*art_, "examined").is_in_bucket(); }));
  EXPECT_TRUE(RecordOf(*art_, "waiting").is_in_bucket());
}

TEST_F(MoverTest, RefusesAPlaceThatIsNotItsOwnUntilItIsAdoptedEmpty) {
  ASSERT_TRUE(
      world_.files.WriteFile(options_.place.target + "/quorate-lfs", "quorate lfs 1 0123 -\n"));
  EXPECT_TRUE(parts_->ownership.Establish().error().message().contains("another cluster"));
  EXPECT_FALSE(parts_->ownership.Adopt());
  std::filesystem::remove(options_.place.target + "/quorate-lfs");
  std::filesystem::remove_all(options_.place.target + "/owners");
  EXPECT_TRUE(parts_->ownership.Establish().error().message().contains("not mounted"));
  EXPECT_FALSE(Move(*art_));
  ASSERT_TRUE(parts_->ownership.Adopt());
  ASSERT_TRUE(parts_->ownership.Establish());
  UploadAndMove(*art_, "model");
}

TEST_F(MoverTest, TakesBackAPlaceThatWasGivenUpByMistake) {
  const std::string target = options_.place.target;
  UploadAndMove(*art_, "model");
  std::filesystem::rename(target, target + ".right");
  std::filesystem::create_directory(target);
  ASSERT_TRUE(parts_->ownership.Adopt() && parts_->ownership.Establish());
  std::filesystem::remove_all(target);
  std::filesystem::rename(target + ".right", target);
  EXPECT_FALSE(parts_->ownership.Establish());
  EXPECT_TRUE(parts_->ownership.Adopt() && parts_->ownership.Establish());
  EXPECT_TRUE(Keeps(*art_, "model"));
}

// The parameter is true if the call that fails takes effect all the same.
class FailingBucketTest : public BucketFixture, public ::testing::WithParamInterface<bool> {
 protected:
  // Lets `step` meet an outage at its first call, then at its second, and so on, until it needs no further call.
  void FailAtEachCall(const std::function<void(const std::string&)>& prepare,
                      const std::function<Status(const std::string&)>& step,
                      const std::function<bool(const std::string&)>& is_done) {
    UploadAndMove(*art_, "bystander");
    takes_effect_ = GetParam();
    for (int calls = 0;; ++calls) {
      SCOPED_TRACE(calls);
      // Equal first digits keep the number of folders, and so of calls, from growing.
      std::string bytes = "file " + std::to_string(calls);
      while (Sha256(bytes).bytes[0] != 0) {
        bytes += '.';
      }
      prepare(bytes);
      calls_left_ = calls;
      std::ignore = step(bytes);
      const bool has_failed = calls_left_.exchange(kNever) < 0;
      ASSERT_TRUE(RecordOf(*art_, bytes).size == 0 || Keeps(*art_, bytes));
      ASSERT_TRUE(Keeps(*art_, "bystander"));
      ASSERT_EQ(CountDamaged(), 0U);
      ASSERT_TRUE(parts_->ownership.Establish());
      ASSERT_TRUE(step(bytes) && step(bytes));
      ASSERT_TRUE(is_done(bytes));
      if (!has_failed) {
        ASSERT_GT(calls, 0);
        return;
      }
    }
  }
};

TEST_P(FailingBucketTest, LosesNothingInAMove) {
  FailAtEachCall([this](const std::string& bytes) { Upload(*art_, bytes); },
                 [this](const std::string&) { return Move(*art_); },
                 [this](const std::string& bytes) {
                   return RecordOf(*art_, bytes).is_in_bucket() && Keeps(*art_, bytes);
                 });
}

TEST_P(FailingBucketTest, LosesNothingInARecall) {
  const auto prepare = [this](const std::string& bytes) {
    ASSERT_TRUE(SetKey(kRecallKey, std::nullopt));
    UploadAndMove(*art_, bytes);
    ASSERT_TRUE(SetKey(kRecallKey, "1"));
  };
  const auto recall = [this](const std::string&) { return Move(*art_); };
  FailAtEachCall(prepare, recall, [this](const std::string& bytes) {
    const bool is_back = !RecordOf(*art_, bytes).is_in_bucket() && Keeps(*art_, bytes);
    Remove(*art_, bytes);
    return is_back;
  });
}

TEST_P(FailingBucketTest, LosesNothingInACollection) {
  const auto prepare = [this](const std::string& bytes) {
    UploadAndMove(*art_, bytes);
    Remove(*art_, bytes);
    ASSERT_TRUE(CollectAfter({}));
  };
  FailAtEachCall(
      prepare, [this](const std::string&) { return CollectAfter(std::chrono::days(15)); },
      [this](const std::string& bytes) { return !BucketHas(bytes); });
}

TEST_P(FailingBucketTest, LosesNothingInAPurge) {
  const auto prepare = [this](const std::string& bytes) {
    UploadAndMove(*art_, bytes);
    Remove(*art_, bytes);
  };
  FailAtEachCall(
      prepare,
      [this](const std::string& bytes) {
        return PurgeCopies(parts_->place, parts_->rivals, *art_,
                           {Sha256(bytes), Sha256("bystander")}, {});
      },
      [this](const std::string& bytes) { return !BucketHas(bytes); });
}

INSTANTIATE_TEST_SUITE_P(Effects, FailingBucketTest, ::testing::Bool());

}  // namespace
}  // namespace quorate::offload
