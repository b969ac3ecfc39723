#include "archive/write/writer_epoch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "archive/testing/archive_fixture.h"
#include "base/bytes.h"
#include "cluster/housekeeping/archive_wait.h"

namespace quorate::archive {
namespace {

// A copy of the server is started with the same target.
class SecondWriterTest : public ArchiveFixture {
 protected:
  void SetUp() override {
    ArchiveFixture::SetUp();
    first_ = Push(*world_.Create("a").value(), "first");
    ArchiveAll();
    world_.Close();
    std::filesystem::copy(world_.options.data_directory, copy_.options.data_directory,
                          std::filesystem::copy_options::recursive);
    copy_.launcher = &launcher_;
    ASSERT_TRUE(world_.Open() && copy_.Open());
  }
  void TearDown() override {
    if (second_) {
      second_->Stop();
    }
    copy_.Close();
    ArchiveFixture::TearDown();
  }

  void StartCopy(std::chrono::seconds keep = {}) {
    second_ = std::make_unique<Archiver>(
        ArchiveFiles(std::make_unique<Folder>(target_, copy_.files, "copy")), keep,
        DepsOf(copy_, copy_pool_));
    second_->Start();
  }
  void TryCopy() {
    StartCopy();
    EXPECT_TRUE(Eventually([&] {
      const cluster::ArchiveDescription now = second_->Describe();
      return now.seconds == 0 || !now.failing.empty();
    }));
    second_->Stop();
  }
  bool IsUpToDate() {
    return Eventually([&] {
      const cluster::ArchiveDescription now = archiver_->Describe();
      return now.seconds == 0 && now.failing.empty();
    });
  }
  void ExpectRestored(const Until& until, const std::map<std::string, git::ObjectId>& mains) {
    const std::map<std::string, Restored> restored = Restore(until);
    ASSERT_EQ(restored.size(), mains.size());
    for (const auto& [name, main] : mains) {
      EXPECT_TRUE(restored.at(name).end) << name;
      EXPECT_EQ(RestoredMain(name), main) << name;
    }
  }

  git::ObjectId first_;
  cluster::World copy_{folder_.path() + "/copy", cluster::LogMode::kRaft};
  env::ThreadPool copy_pool_{{.name = "copy", .threads = Archiver::kThreads}};
  std::unique_ptr<Archiver> second_;
};

TEST_F(SecondWriterTest, AnOldCopyHidesNoMoment) {
  const git::ObjectId second = Push(*world_.Find("a").value(), "second", {first_});
  const git::ObjectId other = Push(*world_.Create("b").value(), "other");
  Start();
  ASSERT_TRUE(IsUpToDate());
  Push(*copy_.Find("a").value(), "trial", {first_});
  TryCopy();
  const Until during{.unix_micros = Now()};
  const git::ObjectId third = Push(*world_.Find("a").value(), "third", {second});
  const git::ObjectId added = Push(*world_.Create("c").value(), "added");
  Finish();

  ExpectRestored(during, {{"a", second}, {"b", other}});
  ExpectRestored({}, {{"a", third}, {"b", other}, {"c", added}});
  EXPECT_THAT(FindDamage(), ::testing::IsEmpty());
}

// It lacks nothing, so it begins no timeline. Both servers then use the same entries and partitions for other things.
TEST_F(SecondWriterTest, AFreshCopyMixesNothingIn) {
  const Handle repository = world_.Find("a").value();
  Start();
  ASSERT_TRUE(IsUpToDate());
  Push(*copy_.Find("a").value(), "trial", {first_});
  Push(*copy_.Create("trial").value(), "trial");
  TryCopy();
  const Until during{.unix_micros = Now()};
  const git::ObjectId second = Push(*repository, "second", {first_});
  ASSERT_TRUE(world_.node->archive_wait().Await("a"));
  const git::ObjectId third = Push(*repository, "third", {second});
  ASSERT_TRUE(world_.node->archive_wait().Await("a"));
  Finish();

  ExpectRestored(during, {{"a", first_}});
  ExpectRestored({}, {{"a", third}});
}

TEST_F(SecondWriterTest, ACopyThatRunsOnYieldsAndDeletesNothing) {
  const git::ObjectId other = Push(*world_.Create("b").value(), "other");
  Start();
  ASSERT_TRUE(IsUpToDate());
  StartCopy(std::chrono::seconds(1));

  EXPECT_TRUE(Fails("a second writer uses the target"));
  // Until the copy sees the new timeline, it may report a second writer, too.
  const auto has_yielded = ::testing::ElementsAre(
      ::testing::Pair(::testing::_, ::testing::HasSubstr("was there first")));
  EXPECT_TRUE(
      Eventually([&] { return ::testing::Value(second_->Describe().failing, has_yielded); }));
  // The writer conflict lasts longer if the server has yet to find the last manifest of the copy.
  EXPECT_TRUE(Eventually([&] {
    const int sightings = world_.logger.Count("second writer in the archive");
    copy_.clock.ahead = world_.clock.ahead = sightings * 2 * WriterConflict::kSettlesIn;
    return archiver_->Describe().failing.empty();
  }));
  Push(*copy_.Find("a").value(), "trial", {first_});
  Finish();
  EXPECT_THAT(archiver_->Describe().failing, ::testing::IsEmpty());
  EXPECT_THAT(second_->Describe().failing, has_yielded);
  EXPECT_EQ(copy_.logger.Count("archive expired"), 0);
  ExpectRestored({}, {{"a", first_}, {"b", other}});
}

// As the expiry of an earlier release does.
TEST_F(SecondWriterTest, WhatACopyHasDeletedIsWrittenAgain) {
  const Handle repository = world_.Create("b").value();
  const git::ObjectId other = Push(*repository, "other");
  Start();
  ASSERT_TRUE(IsUpToDate());
  const ManifestFileName foreign{.unix_micros = Now(), .all = true, .timeline = 2};
  std::filesystem::rename(target_ + "/server", folder_.path() + "/expired");
  std::filesystem::remove_all(target_ + "/" + FolderOf(repository->partition()));
  ASSERT_TRUE(WriteManifestFile(files_, foreign, {.begins_term = 2}));
  Finish();

  ExpectRestored({}, {{"a", first_}, {"b", other}});
}

TEST_F(SecondWriterTest, ACopyThatNeverYieldsIsNoticedInALaterTerm) {
  RollBack([&] { Push(*world_.Create("b").value(), "other"); });
  ArchiveAll();
  ASSERT_EQ(ListManifestFiles(files_)->back().timeline, 2U);
  Start();
  ASSERT_TRUE(IsUpToDate());
  world_.clock.ahead = 2 * WriterConflict::kSettlesIn;
  ASSERT_TRUE(WriteManifestFile(files_, {.unix_micros = Now(), .timeline = 1}, {}));
  Finish();

  EXPECT_EQ(world_.logger.Count("second writer in the archive"), 1);
}

TEST_F(SecondWriterTest, ACopyWhoseClockIsFarBehindIsNoticed) {
  const git::ObjectId other = Push(*world_.Create("b").value(), "other");
  Start();
  ASSERT_TRUE(IsUpToDate());
  copy_.clock.ahead = -std::chrono::days(365);
  TryCopy();
  Finish();

  EXPECT_GT(world_.logger.Count("second writer in the archive"), 0);
  ExpectRestored({}, {{"a", first_}, {"b", other}});
}

TEST_F(SecondWriterTest, AnEmptyRepositoryStaysEmpty) {
  ASSERT_TRUE(world_.Create("empty"));
  world_.Close();
  copy_.Close();
  std::filesystem::remove_all(copy_.options.data_directory);
  std::filesystem::copy(world_.options.data_directory, copy_.options.data_directory,
                        std::filesystem::copy_options::recursive);
  ASSERT_TRUE(world_.Open() && copy_.Open());
  Push(*copy_.Find("empty").value(), "trial");
  Start();
  ASSERT_TRUE(IsUpToDate());
  TryCopy();
  Finish();

  EXPECT_TRUE(Restore().at("empty").end);
  EXPECT_EQ(RestoredMain("empty"), std::nullopt);
}

using WriterEpochTest = OneRepositoryFixture;

// Fails the test if all manifests are listed.
class AgedFolder : public Storage {
 public:
  AgedFolder(const std::string& path, env::FileSystem& files) : folder_(path, files) {}

  const std::string& address() const override { return folder_.address(); }
  Status Write(const std::string& name,
               const std::function<Status(const Append&)>& write) override {
    return folder_.Write(name, write);
  }
  Status Read(const std::string& name, const Append& sink) const override {
    return folder_.Read(name, sink);
  }
  Status Remove(const std::string& name) override { return folder_.Remove(name); }
  Status RemoveUnfinished(const std::string& subfolder) override {
    return folder_.RemoveUnfinished(subfolder);
  }
  Result<std::vector<ListedFile>> List(const std::string& subfolder, Sizes sizes) const override {
    EXPECT_NE(subfolder, "server");
    return folder_.List(subfolder, sizes);
  }
  Result<std::vector<ListedFile>> ListAfter(const std::string& subfolder,
                                            const std::string& after) const override {
    EXPECT_NE(after, "");
    return folder_.ListAfter(subfolder, after);
  }

 private:
  Folder folder_;
};

TEST_F(WriterEpochTest, NoTermOrDeletionListsAllManifests) {
  Push(*repository_, "first");
  ArchiveAll();
  archiver_.emplace(ArchiveFiles(std::make_unique<AgedFolder>(target_, world_.files)),
                    std::chrono::seconds(0), DepsOf(world_, pool_));
  archiver_->Start();
  EXPECT_TRUE(Eventually([&] { return world_.node->archive_wait().Await("a").has_value(); }));
  world_.clock.ahead = std::chrono::hours(2);
  Finish();

  const ArchiveFiles aged(std::make_unique<AgedFolder>(target_, world_.files));
  EXPECT_TRUE(ReadContents(aged, {.now_unix_micros = Now(), .is_own_archive = true}));
}

class UnansweringFolder final : public AgedFolder {
 public:
  using AgedFolder::AgedFolder;

  Status Write(const std::string& name,
               const std::function<Status(const Append&)>& write) override {
    QUORATE_TRY(AgedFolder::Write(name, write));
    return name.ends_with(".changes") ? Error(Code::kUnavailable, "the answer is lost") : Ok();
  }
};

TEST_F(WriterEpochTest, AnUnansweredWriteAfterAStepBackIsNoSecondWriter) {
  ArchiveAll();
  ArchiveFiles files(std::make_unique<UnansweringFolder>(target_, world_.files));
  ArchiveIdentity identity({.files = files,
                            .metadata = world_.node->metadata(),
                            .random = world_.random,
                            .logger = world_.logger,
                            .cancelled = {}});
  ASSERT_TRUE(identity.Check());
  WriterEpoch writer_epoch({.files = files,
                            .identity = identity,
                            .metadata = world_.node->metadata(),
                            .clock = world_.clock,
                            .logger = world_.logger,
                            .cancelled = {}});
  const auto at = world_.node->meta().LocalSnapshot()->position();
  const ManifestFile file{.cluster = HexEncode(world_.node->metadata().cluster_id)};
  world_.clock.ahead = std::chrono::hours(5);
  ASSERT_TRUE(
      writer_epoch.Begin(at.term, {.unix_micros = Now(), .lsn = at.lsn, .all = true}, file));
  world_.clock.ahead = std::chrono::hours(0);
  ASSERT_FALSE(writer_epoch.Continue({.unix_micros = Now() - 1, .lsn = at.lsn.Next()}, file));
  ASSERT_TRUE(writer_epoch.Watch(/*at_once=*/true));
  ASSERT_TRUE(writer_epoch.Watch(/*at_once=*/true));

  EXPECT_FALSE(
      ReadWriters(world_.node->meta().LocalSnapshot().value(), identity.id())->writer_conflict);
}

TEST_F(WriterEpochTest, TwoOldestManifestsMayFollowAnExpiredOne) {
  ArchiveAll();
  ManifestFileName name = ListManifestFiles(files_)->front();
  ManifestFile file = ReadManifestFile(files_, name).value();
  ManifestFileName expired = name;
  expired.unix_micros -= 10;
  file.follows = {.name = expired.ToString(), .digest = expired.digest};
  for (int i = 0; i < 2; ++i) {
    --name.unix_micros;
    ASSERT_TRUE(WriteManifestFile(files_, name, file));
  }

  EXPECT_THAT(FindDamage(), ::testing::IsEmpty());
}

TEST_F(WriterEpochTest, LostManifestsAreReplaced) {
  Start();
  ASSERT_TRUE(Eventually([&] { return archiver_->Describe().seconds == 0; }));
  std::filesystem::rename(target_ + "/server", folder_.path() + "/lost");
  Finish();

  const Result<Contents> contents = ReadContents(files_, {});
  ASSERT_TRUE(contents);
  EXPECT_TRUE(contents->server.damage.empty());
  EXPECT_EQ(contents->repositories.size(), 1U);
}

}  // namespace
}  // namespace quorate::archive
