#include "archive/write/archiver.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "archive/contents/positions.h"
#include "archive/testing/archive_fixture.h"
#include "cluster/common/replica_holds.h"
#include "cluster/housekeeping/archive_wait.h"
#include "env/testing/file_system_wrapper.h"
#include "git/config/repository_config.h"
#include "txn/blocking.h"
#include "txn/changes.h"
#include "txn/testing/await_commit.h"

namespace quorate::archive {
namespace {

// Calls a function before it writes a file into one folder.
class WatchedFiles : public env::FileSystemWrapper {
 public:
  WatchedFiles(env::FileSystem& below, std::string folder, std::function<void()> on_file)
      : FileSystemWrapper(below), folder_(std::move(folder)), on_file_(std::move(on_file)) {}

  Result<std::unique_ptr<env::WritableFile>> NewFile(const std::string& path) override {
    if (path.contains(folder_)) {
      on_file_();
    }
    return below().NewFile(path);
  }

 private:
  const std::string folder_;
  const std::function<void()> on_file_;
};

class ThrowingFiles final : public WatchedFiles {
 public:
  ThrowingFiles(env::FileSystem& below, std::string folder)
      : WatchedFiles(below, std::move(folder), [] { throw std::length_error("odd content"); }) {}
};

class ArchiverTest : public ArchiveFixture {
 protected:
  static Status Configure(cluster::Repository& repository, std::vector<std::string> values) {
    QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
    txn::Transaction transaction = QUORATE_TRY(repository.transactions().Begin({}));
    QUORATE_TRY(transaction.StageConfig(repository.id(), "a.b", std::nullopt, std::move(values)));
    QUORATE_TRY(txn::AwaitCommit(repository.transactions(), std::move(transaction)));
    return Ok();
  }
};

TEST_F(ArchiverTest, AnExceptionIsReportedForItsRepositoryAndSparesTheOthers) {
  const Handle bad = world_.Create("bad").value();
  const Handle good = world_.Create("good").value();
  ASSERT_TRUE(Configure(*bad, {"1"}) && Configure(*good, {"1"}));
  ThrowingFiles files(world_.files, FolderOf(bad->partition()));
  Start({}, &files);

  EXPECT_TRUE(Fails("odd content") &&
              Eventually([&] { return !FilesOf(good->partition(), ".changes").empty(); }));
  EXPECT_THAT(archiver_->Describe().failing,
              ::testing::ElementsAre(::testing::Pair("bad", "unexpected exception: odd content")));
  archiver_->Stop();
}

TEST_F(ArchiverTest, ACallThatAStopHasCancelledIsNoFailure) {
  const Handle repository = world_.Create("a").value();
  ASSERT_TRUE(Configure(*repository, {"1"}));
  std::stop_source stop = next_stop_;
  WatchedFiles files(world_.files, FolderOf(repository->partition()), [&stop] {
    stop.request_stop();
    throw std::length_error("cancelled");
  });
  Start({}, &files);

  EXPECT_TRUE(Eventually([&stop] { return stop.stop_requested(); }));
  archiver_->Stop();

  EXPECT_THAT(archiver_->Describe().failing, ::testing::IsEmpty());
}

TEST_F(ArchiverTest, OnlyTheBalancingOfLeadersWaitsForAnUpload) {
  const Handle repository = world_.Create("a").value();
  Push(*repository, "first");
  std::atomic<bool> was_held = false;
  std::atomic<bool> was_delayed = false;
  WatchedFiles files(world_.files, FolderOf(repository->partition()), [&] {
    was_held = repository->holds().IsHeld();
    was_delayed = repository->holds().DelayHandOver({});
  });

  Start({}, &files);
  Finish();

  EXPECT_FALSE(was_held);
  EXPECT_TRUE(was_delayed);
  EXPECT_FALSE(repository->holds().DelayHandOver({}));
}

TEST_F(ArchiverTest, AnotherHistoryGetsANewTimelineAndTheFormerOneStays) {
  const git::ObjectId first = Push(*world_.Create("a").value(), "first");
  ArchiveAll();
  git::ObjectId lost;
  RollBack([&] { lost = Push(*world_.Find("a").value(), "lost", {first}); });
  const std::int64_t before = Now();
  const git::ObjectId next = Push(*world_.Find("a").value(), "next", {first});
  ArchiveAll();

  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(RestoredMain("a"), next);
  EXPECT_TRUE(Restore({.unix_micros = before})["a"].end);
  EXPECT_EQ(RestoredMain("a"), lost);
  EXPECT_THAT(FindDamage(), ::testing::IsEmpty());
}

TEST_F(ArchiverTest, AHistoryThatReturnsLeavesTheMomentsOfItsAbsence) {
  const std::string data = world_.options.data_directory;
  const git::ObjectId first = Push(*world_.Create("a").value(), "first");
  ArchiveAll();
  git::ObjectId second;
  RollBack([&] {
    second = Push(*world_.Find("a").value(), "second", {first});
    world_.Close();
    std::filesystem::copy(data, data + ".newer", std::filesystem::copy_options::recursive);
    ASSERT_TRUE(world_.Open());
  });
  ASSERT_TRUE(world_.Find("a"));
  ArchiveAll();
  const std::int64_t absent = Now();
  world_.Close();
  std::filesystem::remove_all(data);
  std::filesystem::rename(data + ".newer", data);
  ASSERT_TRUE(world_.Open());
  ArchiveAll();

  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(RestoredMain("a"), second);
  EXPECT_TRUE(Restore({.unix_micros = absent})["a"].end);
  EXPECT_EQ(RestoredMain("a"), first);
}

TEST_F(ArchiverTest, ATransactionThatIsRepeatedAfterARollbackIsAnotherHistory) {
  const git::ObjectId one = Push(*world_.Create("a").value(), "one", {}, "refs/heads/one");
  const git::ObjectId other = Push(*world_.Find("a").value(), "other", {}, "refs/heads/other");
  const auto write = [this](const git::ObjectId& value) {
    const Handle repository = world_.Find("a").value();
    txn::TransactionOptions options;
    options.id = std::string(16, 'x');
    txn::Transaction transaction = repository->transactions().Begin(std::move(options)).value();
    EXPECT_TRUE(transaction.StageRef(Move(*repository, kMain, value)));
    const Lsn entry = txn::AwaitCommit(repository->transactions(), std::move(transaction))->lsn;
    EXPECT_TRUE(txn::AwaitSnapshot(repository->transactions()));
    return entry;
  };
  ArchiveAll();
  Lsn entry;
  RollBack([&] { entry = write(one); });
  ASSERT_EQ(write(other), entry);
  ArchiveAll();

  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(RestoredMain("a"), other);
}

// The second repository is empty, so no segment says that the folder has changed hands.
TEST_F(ArchiverTest, APartitionNumberThatIsUsedAgainBringsNoOtherCommits) {
  ArchiveAll();
  PartitionId reused;
  RollBack([&] {
    const Handle secret = world_.Create("a").value();
    reused = secret->partition();
    Push(*secret, "salaries");
  });
  ASSERT_EQ(world_.Create("a").value()->partition(), reused);
  ArchiveAll();

  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(RestoredMain("a"), std::nullopt);
}

TEST_F(ArchiverTest, LostFilesAreWrittenAgain) {
  const Handle repository = world_.Create("a").value();
  const git::ObjectId first = Push(*repository, "first");
  ArchiveAll();
  const git::ObjectId second = Push(*repository, "second", {first});
  ArchiveAll();
  ASSERT_TRUE(files_.Remove(FilesOf(repository->partition(), ".changes").front()));
  EXPECT_EQ(Restore()["a"].end.error().code(), Code::kCorruption);

  ArchiveAll();
  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(RestoredMain("a"), second);
}

TEST_F(ArchiverTest, ALostPackIsMadeUpFor) {
  const Handle repository = world_.Create("a").value();
  const git::ObjectId first = Push(*repository, "first");
  ArchiveAll();
  const git::ObjectId second = Push(*repository, "second", {first});
  ArchiveAll();
  ASSERT_TRUE(files_.Remove(FilesOf(repository->partition(), ".pack").front()));

  ArchiveAll();
  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(RestoredMain("a"), second);
}

TEST_F(ArchiverTest, ACommandRecordsItsPositionAlthoughAnotherWriterIsFaster) {
  const PartitionId partition = world_.Create("a").value()->partition();
  txn::TransactionManager& meta = world_.node->meta();
  const auto record = [&](std::uint64_t last) {
    ArchivedPosition position{.archive = "id", .transaction_id = "transaction"};
    position.segment.range.last = Lsn{last};
    const Status recorded = RecordPositions(meta, {{partition, position}}, {});
    EXPECT_TRUE(recorded) << recorded.error().ToString();
  };
  for (std::uint64_t last = 2; last <= 40; last += 2) {
    std::thread other(record, last - 1);
    record(last);
    other.join();
    const auto found = FindPosition(txn::AwaitSnapshot(meta).value(), partition, "id").value();
    EXPECT_EQ(found.value_or(ArchivedPosition()).lsn(), Lsn{last});
  }
}

TEST_F(ArchiverTest, TheLeaderContinuesFromTheBaseOfARenewal) {
  const Handle repository = world_.Create("a").value();
  const git::ObjectId first = Push(*repository, "first");
  Start();
  ASSERT_TRUE(Eventually([&] { return archiver_->Describe().seconds == 0; }));
  const git::ObjectId second = Push(*repository, "second", {first});
  ASSERT_TRUE(world_.node->archive_wait().Await("a"));
  ASSERT_TRUE(world_.files.WriteFile(
      target_ + "/" + FilesOf(repository->partition(), ".pack").front(), "rotten"));
  Push(*repository, "needs what the base lacks", {second});
  const git::ObjectId based = Push(*repository, "forced");
  ASSERT_TRUE(Renew(files_, world_.node->metadata(), world_.node->repositories(), *repository,
                    world_.clock.WallUnix(), {}));
  const git::ObjectId last = Push(*repository, "last", {based});
  ASSERT_TRUE(world_.node->archive_wait().Await("a"));
  Finish();

  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(RestoredMain("a"), last);
}

TEST_F(ArchiverTest, ADeletionWaitsUntilAManifestNamesTheRepository) {
  Start();
  const git::ObjectId only = Push(*world_.Create("a").value(), "only");
  ASSERT_TRUE(world_.node->archive_wait().Await("a"));
  const std::int64_t before = Now();
  ASSERT_TRUE(world_.Delete("a"));
  Finish();

  ASSERT_TRUE(Restore({.unix_micros = before}).contains("a"));
  EXPECT_EQ(RestoredMain("a"), only);
}

TEST_F(ArchiverTest, TheStateIsUnknownUntilClosedRepositoriesAreArchived) {
  Push(*world_.Create("a").value(), "first");
  world_.Close();
  ASSERT_TRUE(world_.Open());
  ThrowingFiles files(world_.files, "repositories/");
  Start({}, &files);

  EXPECT_TRUE(Fails("odd content"));
  EXPECT_NE(archiver_->Describe().unknown, "");
  EXPECT_GT(archiver_->Describe().seconds, 0U);
  archiver_->Stop();
}

class SegmentReads final : public env::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  Result<std::string> ReadRange(const std::string& path, std::uint64_t offset,
                                std::size_t size_max) override {
    Result<std::string> piece = below().ReadRange(path, offset, size_max);
    if (path.contains("/repositories/") && piece && piece->size() < size_max) {
      has_ended = true;
    }
    return piece;
  }

  std::atomic<bool> has_ended = false;
};

TEST_F(ArchiverTest, NothingIsAppendedToARememberedSegmentThatIsDamaged) {
  Handle repository = world_.Create("a").value();
  const PartitionId partition = repository->partition();
  const git::ObjectId first = Push(*repository, "first");
  Commit(*repository, [&](txn::Transaction& transaction) -> Status {
    for (int i = 0; i < 3000; ++i) {
      QUORATE_TRY(
          transaction.StageRef(Move(*repository, "refs/changes/" + std::to_string(i), first)));
    }
    return Ok();
  });
  repository.reset();
  ArchiveAll();
  world_.Close();
  ASSERT_TRUE(world_.Open());
  SegmentReads files(world_.files);
  Start({}, &files);
  EXPECT_TRUE(Eventually([&] { return files.has_ended && archiver_->Describe().unknown.empty(); }));
  std::filesystem::resize_file(target_ + "/" + FilesOf(partition, ".changes").at(0), 100);

  const git::ObjectId next = Push(*world_.Find("a").value(), "next", {first});
  Finish();

  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(RestoredMain("a"), next);
}

TEST_F(ArchiverTest, AfterARollbackNoStartTrustsThePositions) {
  const git::ObjectId first = Push(*world_.Create("a").value(), "first");
  ArchiveAll();
  RollBack([&] {
    Push(*world_.Find("a").value(), "lost", {first});
    ASSERT_TRUE(world_.Create("b"));
  });
  ThrowingFiles files(world_.files, "repositories/");
  for (int start = 0; start < 2; ++start) {
    Start({}, &files);
    EXPECT_TRUE(Fails("odd content"));
    EXPECT_TRUE(Eventually([&] { return !archiver_->Describe().unknown.empty(); })) << start;
    archiver_->Stop();
    world_.Close();
    ASSERT_TRUE(world_.Open());
  }
  ArchiveAll();

  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(RestoredMain("a"), first);
}

TEST_F(ArchiverTest, ARepositoryThatIsArchivedIsNotOpened) {
  Push(*world_.Create("a").value(), "first");
  ArchiveAll();
  world_.Close();
  ASSERT_TRUE(world_.Open());
  Start();

  EXPECT_TRUE(Eventually([&] { return archiver_->Describe().seconds == 0; }));
  Finish();
  EXPECT_THAT(world_.node->repositories().ListLed(), ::testing::IsEmpty());
}

TEST_F(ArchiverTest, TheLagIsTheAgeOfTheOldestChangeThatIsMissing) {
  const Handle repository = world_.Create("a").value();
  const git::ObjectId first = Push(*repository, "first");
  ArchiveAll();  // With its position and the manifest, whose lag counts too.
  Start();
  ASSERT_TRUE(Eventually([&] { return archiver_->Describe().seconds == 0; }));
  std::filesystem::rename(target_, target_ + ".away");
  world_.clock.ahead = std::chrono::hours(1);
  Push(*repository, "second", {first});
  world_.clock.ahead = std::chrono::hours(3);

  const auto hours = [this] { return (archiver_->Describe().seconds + 1800) / 3600; };
  EXPECT_TRUE(Eventually([&] { return hours() == 2; })) << hours();
  std::filesystem::rename(target_ + ".away", target_);

  EXPECT_TRUE(Eventually([&] { return archiver_->Describe().seconds == 0; }));
}

TEST_F(ArchiverTest, PruningKeepsWhatTheArchiveLacks) {
  const Handle repository = world_.Create("a").value();
  const git::ObjectId forced_away = Push(*repository, "first");
  Push(*repository, "second");
  ThrowingFiles files(world_.files, "repositories/");
  Start({}, &files);
  ASSERT_TRUE(Fails("odd content"));
  archiver_->Stop();  // So it waits no ten seconds.

  EXPECT_FALSE(world_.node->archive_wait().Await("a"));
  EXPECT_TRUE(world_.node->maintenance().Prune(*repository, {})->waits_for_archive);
  EXPECT_TRUE(repository->objects().Contains(forced_away).value());

  Start();
  EXPECT_GT(world_.node->maintenance().Prune(*repository, {})->objects, 0U);
  Finish();
  Restore();
  EXPECT_TRUE(RestoredHas("a", forced_away));
}

TEST_F(ArchiverTest, AnArchiveIsKnownByItsIdWhereverItIs) {
  ArchiveAll();
  const std::string own = target_;
  target_ = folder_.path() + "/mistyped";
  std::filesystem::create_directory(target_);
  ArchiveAll();
  target_ = folder_.path() + "/moved";
  std::filesystem::rename(own, target_);
  ArchiveAll();

  std::filesystem::rename(target_, own);
  std::filesystem::create_directory(target_);
  target_ += "/";
  Start();
  EXPECT_TRUE(Fails("is its disk mounted?"));
  EXPECT_TRUE(std::filesystem::is_empty(target_));
}

TEST_F(ArchiverTest, WaitsUntilAnOldStoredVersionHasRisen) {
  const git::ObjectId first = Push(*world_.Create("a").value(), "first");
  ASSERT_TRUE(CommitKeys(world_.node->meta(), {{"cluster/version", "2"}}, {}));
  Start();
  EXPECT_FALSE(archiver_->Finish(std::chrono::milliseconds(500)));
  archiver_->Stop();
  EXPECT_TRUE(std::filesystem::is_empty(target_));

  world_.Close();
  ASSERT_TRUE(world_.Open());
  ArchiveAll();
  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(RestoredMain("a"), first);
}

// A segment has what one call returns.
TEST_F(ArchiverTest, LargeChangesAreReadInSeveralSteps) {
  const std::shared_ptr<cluster::Repository> repository = world_.Create("a").value();
  for (int i = 0; i < 36; ++i) {
    const std::string value(git::kConfigValueBytesMax, i % 2 == 0 ? 'a' : 'b');
    ASSERT_TRUE(Configure(*repository, std::vector(git::kConfigValuesMax, value)));
  }
  const txn::Snapshot snapshot = txn::AwaitSnapshot(repository->transactions()).value();
  const txn::Consumer reader = {.repository = repository->id(), .name = "", .acknowledged = {}};
  EXPECT_LT(txn::ReadChanges(snapshot, reader, 10'000).value().size(), 36);
}

}  // namespace
}  // namespace quorate::archive
