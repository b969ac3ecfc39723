#include "archive/restore/restore_tester.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "archive/testing/archive_fixture.h"
#include "cluster/common/paused_tasks.h"

namespace quorate::archive {
namespace {

using std::chrono::days;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

class RestoreTesterTest : public OneRepositoryFixture {
 protected:
  void SetUp() override {
    // Days pass here, so the node would open sleeping repositories to prune them.
    ASSERT_TRUE(cluster::SetPausedTasks({"find_prunable"}));
    OneRepositoryFixture::SetUp();
    main_ = Push(*repository_, "first");
    Configure("true");
    ArchiveAll();
    RunOn(0);
  }
  void TearDown() override {
    OneRepositoryFixture::TearDown();
    EXPECT_TRUE(cluster::SetPausedTasks({}));
  }
  void Configure(const std::string& value) {
    Commit(*repository_, [&](txn::Transaction& transaction) {
      return transaction.StageConfig(repository_->id(), "receive.denyDeletes", std::nullopt,
                                     {value});
    });
  }
  // With a new RestoreTester, as after a restart, until nothing is due.
  RestoreTestSummary RunOn(int day, const RestoreTester::Options& options = {}) {
    EXPECT_TRUE(txn::AwaitSnapshot(world_.node->meta()));  // A start applies the log.
    world_.clock.ahead = days(day);
    world_.wall.Start();
    const auto counted = [this](const RestoreTestRequest& request) {
      ++restore_tests_;
      return restore_test_(request);
    };
    RestoreTester restore_tester(ArchiveFiles(std::make_unique<Folder>(target_, world_.files)),
                                 options,
                                 {.metadata = world_.node->metadata(),
                                  .repositories = world_.node->repositories(),
                                  .restore_test = counted,
                                  .tasks = world_.env().TasksOn(pool_),
                                  .cancelled = {}});
    const Status kept = restore_tester.KeepRecords();
    EXPECT_TRUE(kept) << kept.error().message();
    for (int before = -1; before != restore_tests_;) {
      before = restore_tests_;
      EXPECT_TRUE(restore_tester.TestNext());
    }
    EXPECT_TRUE(txn::AwaitSnapshot(world_.node->meta()));
    return RestoreTestIndex(world_.node->metadata()).Summarize(world_.clock.WallUnix()).value();
  }
  void FailRestoreTests(Code code) {
    restore_test_ = [code](const RestoreTestRequest&) { return Error(code, "as told"); };
  }

  git::ObjectId main_;
  RestoreTestRunner restore_test_ = NewRestoreTestRunner();
  int restore_tests_ = 0;
};

TEST_F(RestoreTesterTest, EachRepositoryPassesOnceInAnIntervalAndSleepsOn) {
  Fork("a", "fork", main_);
  ASSERT_TRUE(world_.Create("empty"));
  ArchiveAll();
  repository_.reset();
  world_.Close();
  ASSERT_TRUE(world_.Open());
  EXPECT_EQ(RunOn(0).pending, 3U);

  EXPECT_EQ(RunOn(1).pending, 0U);
  EXPECT_EQ(std::chrono::floor<days>(RunOn(30).oldest), days(29));
  EXPECT_EQ(restore_tests_, 3);
  EXPECT_LT(RunOn(32).oldest, days(1));
  EXPECT_EQ(world_.logger.Count("restore rehearsed"), 6);
  EXPECT_EQ(world_.node->repositories().FindOpen("a"), nullptr);
}

TEST_F(RestoreTesterTest, APassThatIsDatedAheadIsRepeatedUntilOnePasses) {
  RunOn(365);
  FailRestoreTests(Code::kUnavailable);
  RunOn(1);
  restore_test_ = NewRestoreTestRunner();
  RunOn(2);
  EXPECT_EQ(world_.logger.Count("restore rehearsed"), 2);
}

TEST_F(RestoreTesterTest, AnAttemptWithoutAVerdictLeavesItOverdue) {
  constexpr const char* kNotOverdue = "quorate_job_overdue_seconds{kind=rehearsal} 0\n";
  EXPECT_THAT(world_.metrics.Render(), HasSubstr(kNotOverdue));
  FailRestoreTests(Code::kUnavailable);
  RunOn(1);
  RunOn(1);
  EXPECT_THAT(world_.metrics.Render(), ::testing::Not(HasSubstr(kNotOverdue)));
  restore_test_ = NewRestoreTestRunner();
  RunOn(2);
  RunOn(2);
  EXPECT_THAT(world_.metrics.Render(), HasSubstr(kNotOverdue));
}

TEST_F(RestoreTesterTest, AFileThatTheArchiveRefusesEndsAnEarlierPass) {
  EXPECT_EQ(RunOn(1).pending, 0U);
  FailRestoreTests(Code::kInvalidArgument);
  EXPECT_EQ(RunOn(32).failing.size(), 1U);
}

TEST_F(RestoreTesterTest, AShorterIntervalAppliesAtOnce) {
  EXPECT_EQ(RunOn(0, {.interval = std::chrono::minutes(10)}).pending, 0U);
}

TEST_F(RestoreTesterTest, ChangesAfterTheArchivedEntryAreNoDifference) {
  Push(*repository_, "third", {Push(*repository_, "second", {main_})});
  Push(*repository_, "new", {}, "refs/heads/new");
  Configure("false");
  RunOn(1);
  EXPECT_EQ(world_.logger.Count("restore rehearsed"), 1);
}

TEST_F(RestoreTesterTest, AnArchiveThatAgreesOnlyWithItselfFails) {
  const PartitionId partition = repository_->partition();
  Rewrite(partition, FilesOf(partition, ".changes").back(),
          [](Segment& segment) { segment.changes.back().configs.back().after = {"false"}; });
  EXPECT_THAT(RunOn(1).failing, ElementsAre(Pair("a", HasSubstr("settings differ"))));

  Rewrite(partition, FilesOf(partition, ".changes").back(), [](Segment& segment) {
    segment.changes.front().moves.clear();
    segment.refs_digest = Sha256("").ToHex();
  });
  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_THAT(RunOn(2).failing, ElementsAre(Pair("a", HasSubstr("references differ"))));
}

TEST_F(RestoreTesterTest, OnlyAPassEndsAFailure) {
  FailRestoreTests(Code::kUnavailable);
  EXPECT_EQ(RunOn(1).pending, 1U);
  FailRestoreTests(Code::kResourceExhausted);
  EXPECT_THAT(RunOn(2).without_space, ElementsAre(Pair("a", "as told")));
  int day = 2;
  for (const Code code : {Code::kCorruption, Code::kUnavailable, Code::kResourceExhausted}) {
    FailRestoreTests(code);
    const RestoreTestSummary summary = RunOn(++day);
    EXPECT_EQ(summary.failing.size(), 1U);
    EXPECT_GE(summary.oldest, days(day));
  }

  restore_test_ = NewRestoreTestRunner();
  EXPECT_EQ(RunOn(day).failing.size(), 1U) << "it pauses";
  ASSERT_TRUE(TestAgain(world_.node->meta(), repository_->partition(), {}));
  ASSERT_TRUE(txn::AwaitSnapshot(world_.node->meta()));
  EXPECT_THAT(RunOn(day).failing, IsEmpty());
}

TEST_F(RestoreTesterTest, ALostMountIsNoVerdict) {
  restore_test_ = [this](const RestoreTestRequest&) {
    std::filesystem::rename(target_, target_ + ".away");
    return Damaged("a file", "it is missing");
  };
  EXPECT_EQ(RunOn(1).pending, 1U);
  EXPECT_EQ(restore_tests_, 1);
}

TEST_F(RestoreTesterTest, AWriterConflictIsNoVerdict) {
  const auto record = [this](WriterConflict::State state) {
    const WriterConflict writer_conflict{.state = state, .from = Now(), .until = Now()};
    EXPECT_TRUE(CommitKeys(world_.node->meta(),
                           {{WriterConflictKeyOf(*files_.ReadId()), writer_conflict.Encode()}},
                           {}));
  };
  restore_test_ = [&](const RestoreTestRequest&) {
    record(WriterConflict::State::kOpen);
    return Damaged("a file", "it is missing");
  };
  EXPECT_EQ(RunOn(1).pending, 1U);
  EXPECT_EQ(RunOn(2).pending, 1U);
  EXPECT_EQ(restore_tests_, 1);

  record(WriterConflict::State::kOver);
  FailRestoreTests(Code::kCorruption);
  EXPECT_EQ(RunOn(3).failing.size(), 1U);
}

TEST_F(RestoreTesterTest, LostManifestsAreAFailure) {
  std::filesystem::remove_all(target_ + "/server");
  EXPECT_THAT(RunOn(1).failing, ElementsAre(Pair("a", HasSubstr("manifests are missing"))));
}

TEST_F(RestoreTesterTest, ADamagedManifestIsReplaced) {
  world_.clock.ahead = days(1);
  Start();
  ASSERT_TRUE(Eventually([&] { return archiver_->Describe().seconds == 0; }));
  ASSERT_TRUE(
      world_.files.WriteFile(target_ + "/" + ListManifestFiles(files_)->back().path(), "x"));
  EXPECT_EQ(RunOn(1).failing.size(), 1U);
  Finish();
  EXPECT_THAT(RunOn(2).failing, IsEmpty());
}

TEST_F(RestoreTesterTest, AManifestThatLagsIsNoVerdict) {
  const PartitionId partition = repository_->partition();
  ArchivedPosition position =
      ReadContents(files_, {})->repositories.front().position.value_or(ArchivedPosition());
  ++position.segment.timeline;
  ASSERT_TRUE(RecordPositions(world_.node->meta(), {{partition, position}}, {}));
  ASSERT_TRUE(txn::AwaitSnapshot(world_.node->meta()));
  EXPECT_EQ(RunOn(1).pending, 1U);
  EXPECT_EQ(world_.logger.Count("rehearsal postponed"), 1);
}

TEST_F(RestoreTesterTest, ARecordGoesWithItsRepository) {
  const std::string key = RestoreTestKeyOf(repository_->partition());
  ASSERT_TRUE(world_.node->meta().LocalSnapshot()->FindKey(key).value());
  repository_.reset();
  ASSERT_TRUE(world_.Delete("a"));
  RunOn(1);
  EXPECT_FALSE(world_.node->meta().LocalSnapshot()->FindKey(key).value());
}

}  // namespace

}  // namespace quorate::archive
