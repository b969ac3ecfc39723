#include "exporter/destination.h"

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/testing/export_fixture.h"
#include "objects/git_lfs_layout.h"

namespace quorate::exporter {
namespace {

class DestinationTest : public ExportFixture {
 protected:
  // The node goes on from a copy of an earlier copy.
  void GoBackTo(const std::string& snapshot) {
    repository_.reset();
    world_.Close();
    world_.options.data_directory = snapshot + "-" + std::to_string(++restores_);
    std::filesystem::copy(snapshot, world_.options.data_directory,
                          std::filesystem::copy_options::recursive);
    ASSERT_TRUE(world_.Open());
    repository_ = world_.Find("a").value();
  }
};

TEST_F(DestinationTest, TheNewestSourceWins) {
  Push(*repository_, "first");
  const std::string older = CopyData();
  const git::ObjectId second = Push(*repository_, "second");
  EXPECT_EQ(FromNode(older), (Outcomes{{"a", Outcome::kExported}}));
  EXPECT_EQ(FromNode(CopyData()), (Outcomes{{"a", Outcome::kExported}}));
  EXPECT_EQ(FromNode(older), (Outcomes{{"a", Outcome::kUnchanged}}));
  ExpectRefs("a.git", {{kMain, second}});
  EXPECT_THAT(Listing(), testing::ElementsAre("a.git"));
}

TEST_F(DestinationTest, TheNewestNamesWinInEitherOrder) {
  expects_warnings_ = true;
  Refs tips;
  for (const char* name : {"gone", "reused", "x", "team/y"}) {
    tips[name] = Push(*world_.Create(name).value(), name);
  }
  const std::string older = CopyData();
  const PartitionId x = world_.Find("x").value()->partition();
  const PartitionId y = world_.Find("team/y").value()->partition();
  ASSERT_TRUE(world_.Delete("gone") && world_.Delete("reused") && world_.Rename(x, "z") &&
              world_.Rename(y, "x", /*reuses_name=*/true) &&
              world_.Rename(x, "team/y", /*reuses_name=*/true));
  const git::ObjectId fresh = Push(*world_.Create("reused").value(), "fresh");
  const git::ObjectId clean = Push(*world_.Find("x").value(), "clean");
  const std::string newer = CopyData();
  for (const auto& order :
       {std::vector{older, newer}, {newer, older}, {older, newer, older, newer}}) {
    std::filesystem::remove_all(to_);
    for (const std::string& data : order) {
      EXPECT_THAT(FromNode(data),
                  testing::Each(testing::Pair(testing::_, testing::Ne(Outcome::kFailed))));
    }
    EXPECT_THAT(Listing(), testing::ElementsAre("a.git", "gone.git%superseded-3", "reused.git",
                                                "reused.git%superseded-4", "team", "x.git"));
    EXPECT_THAT(order.back() == older ? reports_["gone"].warnings : warnings_, Mentions("purged"));
    ExpectRefs("reused.git%superseded-4", {{kMain, tips["reused"]}});
    ExpectRefs("reused.git", {{kMain, fresh}});
    ExpectRefs("x.git", {{kMain, clean}});
    ExpectRefs("team/y.git", {{kMain, tips["x"]}});
  }
}

TEST_F(DestinationTest, OneRepositoryNeitherSetsAsideNorYieldsToAnOlderCatalog) {
  ASSERT_TRUE(world_.Create("gone"));
  const std::string older = CopyData();
  FromNode(older);
  ASSERT_TRUE(world_.Delete("gone") && world_.Create("new"));
  FromNode(CopyData(), "new");
  FromNode(older);
  EXPECT_THAT(Listing(), testing::ElementsAre("a.git", "gone.git", "new.git"));
}

TEST_F(DestinationTest, AnExportStaysIfItsSourceHasLostAPush) {
  const std::string snapshot = CopyData();
  const git::ObjectId lost = Push(*repository_, "lost");
  FromNode(CopyData());
  repository_.reset();
  world_.Close();
  world_.options.data_directory = snapshot;
  CopyData();
  CopyData();  // A later term.
  const git::ObjectId other = Push(*repository_, "other");
  FromNode(CopyData());
  ExpectRefs("a.git", {{kMain, other}});
  ExpectRefs("a.git%former-1", {{kMain, lost}});
}

TEST_F(DestinationTest, TwoHistoriesStayInEitherOrder) {
  const git::ObjectId base = Push(*repository_, "base");
  const std::string snapshot = CopyData();
  GoBackTo(snapshot);
  const git::ObjectId left = Push(*repository_, "left", {base});
  const std::string shorter = CopyData();
  GoBackTo(snapshot);
  const git::ObjectId right = Push(*repository_, "right", {base});
  const std::string equal = CopyData();
  const git::ObjectId more = Push(*repository_, "more", {right});
  const std::string longer = CopyData();
  for (const auto& order : {std::vector{shorter, longer},
                            {longer, shorter},
                            {longer, shorter, snapshot, equal, shorter, longer}}) {
    std::filesystem::remove_all(to_);
    for (const std::string& data : order) {
      FromNode(data);
    }
    EXPECT_THAT(Listing(), testing::ElementsAre("a.git", "a.git%former-1"));
    ExpectRefs("a.git", {{kMain, more}});
    ExpectRefs("a.git%former-1", {{kMain, left}});
    EXPECT_EQ(FromNode(shorter), (Outcomes{{"a", Outcome::kUnchanged}}));
    EXPECT_EQ(reports_["a"].path, to_ + "/a.git%former-1");
  }
  std::filesystem::remove_all(to_);
  FromNode(equal);
  EXPECT_EQ(FromNode(shorter), (Outcomes{{"a", Outcome::kExported}}));
  EXPECT_THAT(reports_["a"].warnings, Mentions("a.git%former-1"));
}

TEST_F(DestinationTest, AnLfsFileThatOnlyOneHistoryHasStaysInEitherOrder) {
  const git::ObjectId base = Push(*repository_, "base");
  const std::string snapshot = CopyData();
  GoBackTo(snapshot);
  const Sha256Digest file = Upload("file");
  const std::string shorter = CopyData();
  GoBackTo(snapshot);
  Push(*repository_, "more", {Push(*repository_, "other", {base})});
  const std::string longer = CopyData();
  for (const auto& order : {std::vector{shorter, longer}, {longer, shorter}}) {
    std::filesystem::remove_all(to_);
    FromNode(order[0]);
    FromNode(order[1]);
    EXPECT_TRUE(disk_.Exists(to_ + "/a.git%former-1/" + objects::NameInGitLfs(file)));
  }
}

TEST_F(DestinationTest, ARemovedLfsFileMakesNoSecondHistory) {
  const auto file = git::ObjectId::FromRaw(git::ObjectFormat::kSha256, Upload("file").view());
  const std::string older = CopyData();
  ASSERT_TRUE(
      world_.node->maintenance().Purge(*repository_, {file.value()}, {}, [](std::string_view) {}));
  const std::string newer = CopyData();
  for (const std::string& data : {older, newer, older}) {
    FromNode(data);
  }
  EXPECT_THAT(Listing(), testing::ElementsAre("a.git"));
  EXPECT_EQ(reports_["a"].lfs_files, 0);
}

TEST_F(DestinationTest, AResultWithoutItsHistoryIncludesOnlyItsOwnLastPush) {
  const git::ObjectId first = Push(*repository_, "first");
  const std::string older = CopyData();
  Push(*repository_, "second");
  const std::string newer = CopyData();
  FromNode(newer);
  const std::string result = to_ + "/a.git";
  Receipt receipt = ReadReceipt(result, disk_).value();
  ASSERT_TRUE(std::filesystem::remove(result + "/quorate-export-history"));
  receipt.digest = DigestOfExport(result, disk_).value();
  ASSERT_TRUE(WriteReceipt(receipt, result, disk_));
  EXPECT_EQ(FromNode(newer), (Outcomes{{"a", Outcome::kUnchanged}}));
  EXPECT_EQ(FromNode(older), (Outcomes{{"a", Outcome::kExported}}));
  ExpectRefs("a.git%former-1", {{kMain, first}});
}

TEST_F(DestinationTest, ACopyOfAnArchiveWithAnEarlierTimelineStays) {
  const git::ObjectId base = Push(*repository_, "base");
  ArchiveAll();
  const std::string snapshot = CopyData();
  const git::ObjectId lost = Push(*repository_, "lost", {base});
  ArchiveAll();
  std::filesystem::copy(target_, target_ + "-old", std::filesystem::copy_options::recursive);
  GoBackTo(snapshot);
  const git::ObjectId other = Push(*repository_, "other", {base});
  ArchiveAll();
  FromArchive();
  std::filesystem::remove_all(target_);
  std::filesystem::rename(target_ + "-old", target_);
  EXPECT_EQ(FromArchive(), (Outcomes{{"a", Outcome::kExported}}));
  EXPECT_EQ(FromArchive(), (Outcomes{{"a", Outcome::kUnchanged}}));
  ExpectRefs("a.git", {{kMain, other}});
  ExpectRefs("a.git%former-1", {{kMain, lost}});
}

TEST_F(DestinationTest, ForeignAndChangedFoldersStay) {
  const git::ObjectId first = Push(*repository_, "first");
  const git::ObjectId old = Push(*world_.Create("reused").value(), "old");
  FromNode(CopyData());
  ASSERT_TRUE(Git("a.git", {"branch", "mine"}) && Git("reused.git", {"config", "my.key", "1"}));
  Push(*repository_, "second");
  ASSERT_TRUE(world_.Delete("reused") && world_.Create("reused") && world_.Create("foreign") &&
              world_.Create("file/below") && world_.Create("free"));
  ASSERT_TRUE(disk_.CreateDirectories(to_ + "/foreign.git/kept") &&
              disk_.WriteFile(to_ + "/file", ""));
  EXPECT_EQ(FromNode(CopyData()), (Outcomes{{"a", Outcome::kFailed},
                                            {"reused", Outcome::kFailed},
                                            {"foreign", Outcome::kFailed},
                                            {"file/below", Outcome::kFailed},
                                            {"free", Outcome::kExported}}));
  ExpectRefs("a.git", {{kMain, first}, {"refs/heads/mine", first}});
  ExpectRefs("reused.git", {{kMain, old}});
  EXPECT_THAT(damage_, Mentions("reused.git cannot follow"));
  EXPECT_TRUE(disk_.Exists(to_ + "/foreign.git/kept"));
}

TEST_F(DestinationTest, NothingIsWrittenIntoTheSource) {
  ASSERT_TRUE(world_.Create("copy-1/db/b"));
  const std::string data = CopyData();
  std::filesystem::create_directory_symlink(data, folder_.path() + "/link");
  for (const std::string& inside : {data, data + "/out/", folder_.path() + "/link/out"}) {
    to_ = inside;
    EXPECT_EQ(TryNode(data).error().code(), Code::kInvalidArgument);
  }
  to_ = folder_.path();
  EXPECT_EQ(FromNode(data),
            (Outcomes{{"a", Outcome::kExported}, {"copy-1/db/b", Outcome::kFailed}}));
  EXPECT_FALSE(disk_.Exists(data + "/out") || disk_.Exists(data + "/db/b.git"));
}

TEST_F(DestinationTest, AFullDiskEndsTheRunAndLeavesNoPart) {
  Push(*repository_, "first");
  Upload("file");
  const std::string data = CopyData();
  for (const char* file : {"packed-refs", ".idx", "lfs/objects", "/quorate-export"}) {
    disk_.Fill(file);
    EXPECT_EQ(TryNode(data).error().code(), Code::kResourceExhausted);
    EXPECT_THAT(Listing(), testing::IsEmpty());
  }
  disk_.Free();
  EXPECT_EQ(FromNode(data), (Outcomes{{"a", Outcome::kExported}}));
}

TEST_F(DestinationTest, AFileThatIsWrittenWronglyIsNoticed) {
  struct LosingDisk final : env::FileSystemWrapper {
    using FileSystemWrapper::FileSystemWrapper;
    Result<std::unique_ptr<env::WritableFile>> NewFile(const std::string& path) override {
      QUORATE_TRY(below().WriteFile(path, ""));
      return below().NewFile(!path.contains(part) ? path : path + ".elsewhere");
    }
    std::string part;
  } disk(world_.files);
  Push(*repository_, "first");
  Upload("file");
  StoppedData data;
  ASSERT_TRUE(data.Open(CopyData(), *this));
  const ExportEnv env{disk, scratch_files_, launcher_, world_.random, *this};
  for (const char* part : {"packed-refs", ".pack", ".idx", "lfs/objects"}) {
    disk.part = part;
    reports_.clear();
    const auto destination = Destination::Open(to_, {}, env).value();
    ASSERT_TRUE(destination->Close(ExportNode(data, "", *destination, env)));
    EXPECT_FALSE(reports_["a"].errors.empty() || disk.Exists(to_ + "/a.git")) << part;
  }
}

TEST_F(DestinationTest, LongNamesAreShortenedApart) {
  const std::string name(300, 'n');
  ASSERT_TRUE(world_.Create(name + "1") && world_.Create(name + "2"));
  EXPECT_THAT(FromNode(CopyData()), testing::Each(testing::Pair(testing::_, Outcome::kExported)));
  EXPECT_EQ(Listing().size(), 3);
}

TEST_F(DestinationTest, OneRunAtATimeAndTheNextKeepsItsMoment) {
  auto destination = Destination::Open(to_, {}, env_).value();
  EXPECT_EQ(Destination::Open(to_, {}, env_).error().code(), Code::kAlreadyExists);
  EXPECT_EQ(destination->PinMoment("12h", 5).value(), 5);
  const std::string leftover = destination->NewScratchPath();
  ASSERT_TRUE(disk_.WriteFile(leftover, ""));
  destination.reset();
  destination = Destination::Open(to_, {}, env_).value();
  EXPECT_FALSE(disk_.Exists(leftover));
  EXPECT_EQ(destination->PinMoment("12h", 6).value(), 5);
  EXPECT_EQ(destination->PinMoment("1h", 7).value(), 7);
}

}  // namespace
}  // namespace quorate::exporter
