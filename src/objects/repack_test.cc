// Housekeeping of a store: what it repacks, and what it may remove and when.
#include "objects/repack.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "objects/testing/object_store_fixture.h"

namespace quorate::objects {
namespace {

class RepackTest : public ObjectStoreFixture {
 protected:
  // Pushes `count` commits in a row, and writes a pack after every tenth.
  void Push(int count) {
    for (int i = 0; i < count; ++i) {
      const git::SmallPush push = Small("text " + std::to_string(pushed_++), tips_);
      Install(push.pack);
      tips_ = {push.commit};
      if (pushed_ % 10 == 0) {
        ASSERT_TRUE(store_->Flush());
      }
    }
  }
  RepackReport Repack(bool everything = false) {
    const Result<RepackReport> report = store_->Repack(
        {.durable = durable_ ? newest_ : Lsn{}, .tips = tips_, .everything = everything});
    EXPECT_TRUE(report) << report.error().ToString();
    return report ? *report : RepackReport();
  }

  // Pushes 20 versions of a file that does not compress, without deltas.
  void PushVersions(bool in_one_pack) {
    std::mt19937 random(1);
    std::string text(kVersionBytes, ' ');
    std::ranges::generate(text, [&random] { return static_cast<char>(random()); });
    for (int packs = in_one_pack ? 1 : 20; packs > 0; --packs) {
      git::PackBuilder pack(GetParam());
      for (int commits = in_one_pack ? 20 : 1; commits > 0; --commits) {
        text += "more";
        tips_ = {
            pack.Commit({.tree = pack.Tree({{"100644", "a", pack.Blob(text)}}), .parents = tips_})};
      }
      Install(pack.Finish());
    }
  }
  static constexpr std::size_t kVersionBytes = 20'000;

  // Leaves the replaced packs beside their replacement.
  void CrashAfterRepack() {
    PushVersions(/*in_one_pack=*/false);
    ASSERT_TRUE(store_->Flush());
    {
      const auto reader = store_->PrepareForGit();
      Repack();
    }
    Reopen();
    ASSERT_GT(Packs(), 1U);
  }

  // The graph is sound, and has at least so many commits.
  void ExpectGraphOf(std::uint64_t commits) {
    git::GitRepo repo(GetParam());
    const std::string directory = store_->objects_directory();
    const git::GitOutcome verified = repo.RunOver(directory, {"commit-graph", "verify"});
    EXPECT_EQ(verified.status, 0) << verified.err;
    std::uint64_t found = 0;
    for (const std::string& name : Files()) {
      if (name.ends_with(".graph") || name.ends_with("/commit-graph")) {
        found += CommitsIn(files_.ReadFile(root() + "/" + name).value());
      }
    }
    EXPECT_GE(found, commits);
  }
  // The last number of the fan-out table, which is the first chunk (gitformat-commit-graph).
  static std::uint64_t CommitsIn(const std::string& graph) {
    const auto number = [&graph](std::size_t at, int bytes) {
      std::uint64_t value = 0;
      for (int i = 0; i < bytes; ++i) {
        value = value << 8 | static_cast<unsigned char>(graph.at(at + static_cast<std::size_t>(i)));
      }
      return value;
    };
    return number(number(8 + 4, 8) + 255 * 4, 4);
  }

  int pushed_ = 0;
  bool durable_ = true;
  std::vector<git::ObjectId> tips_;
};

TEST_P(RepackTest, ManyPacksBecomeOneWithAnIndex) {
  Push(250);
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kSoon);
  EXPECT_GE(Repack().packs_repacked, 25U);

  EXPECT_EQ(Packs(), 1U);
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kNone);
  const StoreFigures figures = store_->Measure().value();
  EXPECT_EQ(figures.packs, 1U);
  EXPECT_EQ(figures.objects, static_cast<std::uint64_t>(pushed_) * 3);
  EXPECT_EQ(figures.indexed, figures.objects);
  EXPECT_TRUE(Has(tips_.front()));
  ExpectSound(tips_);
}

TEST_P(RepackTest, VersionsOfOneFlushBecomeDeltas) {
  PushVersions(/*in_one_pack=*/false);
  Repack();

  EXPECT_LT(store_->Measure().value().bytes, 2 * kVersionBytes);
  ExpectSound(tips_);
}

TEST_P(RepackTest, OnlyAFullRepackSearchesAnOldPackForDeltas) {
  options_.unpack_objects_max = 10;
  Reopen();
  PushVersions(/*in_one_pack=*/true);
  Repack();
  EXPECT_GT(store_->Measure().value().bytes, 20 * kVersionBytes);

  Repack(/*everything=*/true);
  EXPECT_LT(store_->Measure().value().bytes, 2 * kVersionBytes);
  ExpectSound(tips_);
}

TEST_P(RepackTest, APackThatGainsNoDeltasStays) {
  tips_.emplace_back();
  Install(Large(3, 100000, &tips_.back()));
  Repack();
  const std::vector<std::string> before = Files();

  Repack(/*everything=*/true);
  EXPECT_EQ(Files(), before);
}

TEST_P(RepackTest, FilesStayWhileAGitProcessReadsThem) {
  Push(30);
  const ObjectStore::GitHold reader = store_->PrepareForGit().value();
  const std::size_t before = Packs();
  Repack();
  EXPECT_EQ(Packs(), before + 1);

  ObjectStore::GitHold later = store_->PrepareForGit().value();
  Repack();
  EXPECT_EQ(Packs(), before + 1);
}

TEST_P(RepackTest, PacksThatWaitForAReaderAreNotJoinedAgain) {
  Push(30);
  const ObjectStore::GitHold reader = store_->PrepareForGit().value();
  EXPECT_GT(Repack().packs_repacked, 1U);
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kNone);
  EXPECT_EQ(Repack().packs_repacked, 0U);
}

TEST_P(RepackTest, AForkGetsNoPackThatWaitsForAReader) {
  Push(30);
  const ObjectStore::GitHold reader = store_->PrepareForGit().value();
  ASSERT_GT(Repack().packs_repacked, 1U);
  const auto fork =
      ObjectStore::Open(directory_.path() + "/2", GetParam(), files_, children_, random_, options_)
          .value();

  ASSERT_TRUE(fork->ShareWith(*store_, PartitionId{1}, newest_));

  EXPECT_EQ(fork->Measure().value().packs, 1U);
  EXPECT_EQ(fork->Measure().value().objects, store_->Measure().value().objects);
}

TEST_P(RepackTest, ListedFilesOutlastAnEarlierReader) {
  Push(30);
  ObjectStore::GitHold reader = store_->PrepareForGit().value();
  ASSERT_GT(Repack().packs_repacked, 1U);
  const ObjectStore::GitHold copy = store_->PrepareForGit().value();
  const std::vector<StoredFile> listed = store_->ListFiles().value();

  reader.reset();
  Repack();

  ASSERT_FALSE(listed.empty());
  for (const StoredFile& file : listed) {
    EXPECT_TRUE(files_.Exists(store_->objects_directory() + "/" + file.name)) << file.name;
  }
}

TEST_P(RepackTest, APackThatComesAgainBeforeItsOldFilesAreRemovedStays) {
  git::ObjectId large;
  const std::string pack = Large(3, 100000, &large);
  Install(pack);
  Push(10);
  tips_.push_back(large);
  ObjectStore::GitHold reader = store_->PrepareForGit().value();
  Repack(/*everything=*/true);
  const std::size_t before = Packs();

  Install(pack);
  durable_ = false;
  reader.reset();
  Push(1);
  Repack();

  EXPECT_LT(Packs(), before + 1);
  const std::vector<std::string> names = Files();
  EXPECT_EQ(std::ranges::count(names, "objects/pack/pack-" + Sha256(pack).ToHex() + ".pack"), 1);
  ExpectSound(tips_);
}

TEST_P(RepackTest, APackThatComesAgainWhileItIsJoinedStays) {
  git::ObjectId large;
  const std::string pack = Large(3, 100000, &large);
  Install(pack);
  Push(10);
  tips_.push_back(large);
  bool again = false;
  const Result<RepackReport> report = store_->Repack({.durable = newest_,
                                                      .tips = tips_,
                                                      .everything = true,
                                                      .on_step = [&](std::string_view line) {
                                                        if (line.starts_with("joining")) {
                                                          Install(pack);
                                                          again = true;
                                                        }
                                                      }});
  ASSERT_TRUE(report) << report.error().ToString();
  ASSERT_TRUE(again);
  // A start installs it once more, and finds its bytes only there.
  const std::vector<std::string> names = Files();
  EXPECT_EQ(std::ranges::count(names, "objects/pack/pack-" + Sha256(pack).ToHex() + ".pack"), 1);
  ExpectSound(tips_);
}

TEST_P(RepackTest, ObjectsInTwoPacksAreNoReasonToGoOn) {
  git::ObjectId some;
  git::ObjectId all;
  Install(Large(700, 10, &some));
  Install(Large(1500, 10, &all));
  tips_ = {some, all};
  Repack();
  ASSERT_EQ(Packs(), 2U);
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kNone);
}

TEST_P(RepackTest, WritesNoMoreThanTheDiskHasToSpare) {
  Push(30);
  const std::vector<std::string> before = Files();
  const Result<RepackReport> report =
      store_->Repack({.durable = newest_, .tips = tips_, .bytes_max = 100});
  EXPECT_EQ(report.error().code(), Code::kResourceExhausted);
  EXPECT_EQ(Files(), before);
}

TEST_P(RepackTest, AnIndexThatCannotBeReadStopsNothing) {
  Push(30);
  ASSERT_TRUE(files_.WriteFile(store_->objects_directory() + "/pack/pack-torn.idx", "torn"));
  EXPECT_NE(store_->NeedsRepack().value(), RepackNeed::kNone);
  Repack();
  EXPECT_EQ(Packs(), 1U);
}

TEST_P(RepackTest, FilesGoWhenTheLastProcessThatMayReadThemHasEnded) {
  Push(30);
  ObjectStore::GitHold reader = store_->PrepareForGit().value();
  Repack();
  reader.reset();
  const ObjectStore::GitHold later = store_->PrepareForGit().value();
  Repack();
  EXPECT_EQ(Packs(), 1U);
  ExpectSound(tips_);
}

TEST_P(RepackTest, APackThatTheLogMayInstallAgainStays) {
  git::ObjectId large;
  Install(Large(3, 100000, &large));
  tips_ = {large};
  Push(20);
  durable_ = false;
  Repack(/*everything=*/true);
  EXPECT_EQ(Packs(), 2U);

  durable_ = true;
  Repack(/*everything=*/true);
  EXPECT_EQ(Packs(), 1U);
  ExpectSound(tips_);
}

// A run that removes dropped objects merges no packs of small pushes, and the index has none of these either. Git refuses
// a bitmap for a commit on top of them.
TEST_P(RepackTest, ARunThatRemovesDroppedObjectsNeedsNoBitmap) {
  options_.indexed_objects_min = 1;
  Reopen();
  Push(20);
  const git::SmallPush gone = Small("gone");
  Install(gone.pack);
  Repack();
  newest_ = newest_.Next();
  ASSERT_TRUE(store_->Drop(newest_, gone.commit.raw()));
  Push(1);
  git::PackBuilder middle(GetParam());
  std::vector<git::TreeItem> items;
  for (int i = 100; i < 220; ++i) {
    items.push_back({"100644", std::to_string(i), middle.Blob(std::to_string(i))});
  }
  tips_ = {middle.Commit({.tree = middle.Tree(items), .parents = tips_})};
  Install(middle.Finish());
  const auto has_bitmap = [this] {
    return std::ranges::any_of(Files(),
                               [](const std::string& n) { return n.ends_with(".bitmap"); });
  };

  Repack();
  EXPECT_FALSE(Has(gone.commit));
  EXPECT_FALSE(has_bitmap());
  Repack();
  EXPECT_TRUE(has_bitmap());
  ExpectSound(tips_);
}

TEST_P(RepackTest, LooseObjectsOfEarlierReleasesMoveIntoAPack) {
  Push(3);
  ASSERT_TRUE(store_->Flush());
  git::GitRepo repo(GetParam());
  const std::string objects = store_->objects_directory();
  for (int i = 0; i < 5; ++i) {
    const std::string text = "loose " + std::to_string(i);
    ASSERT_EQ(repo.RunOver(objects, {"hash-object", "-w", "--stdin"}, text).status, 0);
  }
  EXPECT_EQ(store_->Measure().value().loose_objects, 5U);
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kSoon);

  EXPECT_EQ(Repack().loose_packed, 5U);

  EXPECT_EQ(store_->Measure().value().loose_objects, 0U);
  EXPECT_TRUE(Has(git::HashObject(GetParam(), git::ObjectType::kBlob, "loose 3").value()));
}

TEST_P(RepackTest, ADamagedLooseObjectStaysAndStopsNothing) {
  Push(20);
  const std::string directory = store_->objects_directory() + "/ab";
  ASSERT_TRUE(files_.CreateDirectories(directory));
  const std::string name(git::HexSize(GetParam()) - 2, 'c');
  ASSERT_TRUE(files_.WriteFile(directory + "/" + name, "torn"));

  Repack();

  EXPECT_EQ(Packs(), 1U);
  EXPECT_TRUE(files_.Exists(directory + "/" + name));
  EXPECT_NE(store_->NeedsRepack().value(), RepackNeed::kSoon);
}

TEST_P(RepackTest, ALaterRunJoinsWhatCameSince) {
  Push(30);
  Repack(/*everything=*/true);
  Push(10);
  Repack(/*everything=*/true);
  EXPECT_EQ(Packs(), 1U);
  EXPECT_EQ(store_->Measure().value().objects, 120U);
  ExpectSound(tips_);
}

TEST_P(RepackTest, PushesDuringARunKeepTheirPacks) {
  Push(30);
  const std::vector<git::ObjectId> before = tips_;
  const Result<RepackReport> report =
      store_->Repack({.durable = newest_,
                      .tips = tips_,
                      .everything = true,
                      .on_step = [&](std::string_view line) {
                        if (line.starts_with("joining") && tips_ == before) {
                          Push(10);
                        }
                      }});
  ASSERT_TRUE(report) << report.error().ToString();
  EXPECT_NE(tips_, before);
  EXPECT_EQ(Packs(), 2U);
  ExpectSound(tips_);
}

// Git reads the history of a large repository from it.
TEST_P(RepackTest, ACommitGraphCoversThePushedCommits) {
  Repack();
  EXPECT_TRUE(Files().empty());
  Push(250);
  Repack();
  ExpectGraphOf(250);
  Push(250);
  Repack(/*everything=*/true);
  ExpectGraphOf(500);
}

TEST_P(RepackTest, ACommitGraphOfGitIsExtended) {
  Push(10);
  const ObjectStore::GitHold hold = store_->PrepareForGit().value();
  git::GitRepo repo(GetParam());
  // A single file first, then a chain.
  for (const std::vector<std::string>& more : {std::vector<std::string>(), {"--split"}}) {
    std::vector<std::string> arguments = {"commit-graph", "write", "--stdin-commits"};
    arguments.insert(arguments.end(), more.begin(), more.end());
    const git::GitOutcome written =
        repo.RunOver(store_->objects_directory(), arguments, tips_.front().ToHex() + "\n");
    ASSERT_EQ(written.status, 0) << written.err;
  }
  Push(250);
  Repack(/*everything=*/true);
  ExpectGraphOf(260);
}

TEST_P(RepackTest, ACancelledRunDoesNoHarm) {
  Push(30);
  std::stop_source stop;
  stop.request_stop();
  const Result<RepackReport> report =
      store_->Repack({.durable = newest_, .tips = tips_, .cancelled = stop.get_token()});
  EXPECT_EQ(report.error().code(), Code::kCancelled);
  ExpectSound(tips_);
  Repack();
  EXPECT_EQ(Packs(), 1U);
  ExpectSound(tips_);
}

TEST_P(RepackTest, ARunThatIsCancelledWhileItIndexesLeavesNoObjectTwice) {
  options_.indexed_objects_min = 1;
  Reopen();
  Push(30);
  std::stop_source stop;
  const auto on_step = [&stop](std::string_view line) {
    if (line.starts_with("indexing")) {
      stop.request_stop();
    }
  };

  const Result<RepackReport> report = store_->Repack(
      {.durable = newest_, .tips = tips_, .cancelled = stop.get_token(), .on_step = on_step});

  EXPECT_EQ(report.error().code(), Code::kCancelled);
  EXPECT_EQ(Packs(), 1U);
  ExpectSound(tips_);
}

TEST_P(RepackTest, PacksThatACrashHasLeftBesideTheirReplacementGoWithoutSpace) {
  CrashAfterRepack();

  ASSERT_TRUE(store_->Repack({.durable = newest_, .tips = tips_, .bytes_max = 1}));

  EXPECT_EQ(Packs(), 1U);
  ExpectSound(tips_);
}

TEST_P(RepackTest, TheSpaceOfRedundantPacksServesTheSameRun) {
  CrashAfterRepack();
  Push(10);

  ASSERT_TRUE(store_->Repack(
      {.durable = newest_, .tips = tips_, .everything = true, .bytes_max = 5 * kVersionBytes}));

  EXPECT_EQ(Packs(), 1U);
  ExpectSound(tips_);
}

TEST_P(RepackTest, ARunThatOnlyRetiresRedundantPacksReportsTheLackOfSpace) {
  CrashAfterRepack();
  Push(10);
  const auto reader = store_->PrepareForGit();  // The redundant packs stay on the disk.

  const Result<RepackReport> report =
      store_->Repack({.durable = newest_, .tips = tips_, .everything = true, .bytes_max = 1});

  ASSERT_FALSE(report);
  EXPECT_EQ(report.error().code(), Code::kResourceExhausted);
}

TEST_P(RepackTest, TheInventoryNamesAReplacementThatItMissedInACrash) {
  const auto saved = std::make_shared<Inventory>();
  owner_.save = [saved](const Inventory& inventory, bool) {
    *saved = inventory;
    return Ok();
  };
  Reopen();
  PushVersions(/*in_one_pack=*/false);
  ASSERT_TRUE(store_->Flush() && store_->AdoptPacks());
  owner_.inventory = *saved;  // The crash loses the later saves.
  {
    const auto reader = store_->PrepareForGit();
    Repack();
  }
  Reopen();

  ASSERT_TRUE(store_->Repack({.durable = newest_, .tips = tips_, .bytes_max = 1}));

  EXPECT_EQ(Packs(), 1U);
  EXPECT_EQ(saved->packs.size(), 1U);
  EXPECT_TRUE(store_->CompareInventory());
}

INSTANTIATE_TEST_SUITE_P(Formats, RepackTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects
