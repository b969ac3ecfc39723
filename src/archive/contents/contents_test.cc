#include "archive/contents/contents.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "archive/testing/archive_fixture.h"

namespace quorate::archive {
namespace {

// The repository "tool" is archived, and another one takes its name.
class ReusedNameTest : public ArchiveFixture {
 protected:
  void SetUp() override {
    ArchiveFixture::SetUp();
    former_ = world_.Create("tool").value()->partition();
    former_main_ = Push(*world_.Find("tool").value(), "former");
    ArchiveAll();
  }
  void Reuse() {
    ASSERT_TRUE(txn::AwaitSnapshot(world_.node->meta()));
    auto [done, created] = cluster::World::Promise<cluster::World::Found>();
    cluster::CreateRepositoryOptions options;
    options.name = "tool";
    options.reuses_name = true;
    world_.node->repositories().Create(std::move(options), std::move(done));
    ASSERT_TRUE(created.get());
    ASSERT_TRUE(txn::AwaitSnapshot(world_.node->meta()));
    later_main_ = Push(*world_.Find("tool").value(), "later");
  }
  // Renames the former repository while the archiver runs, and damages the manifest that says so.
  void RenameAndDamageManifest() {
    Start();
    ASSERT_TRUE(Eventually([&] { return archiver_->Describe().seconds == 0; }));
    ASSERT_TRUE(world_.Rename(former_, "legacy"));
    ASSERT_TRUE(Eventually(
        [&] { return ReadContents(files_, {})->repositories.front().name == "legacy"; }));
    Damage(ListManifestFiles(files_)->back());
  }
  void Damage(const ManifestFileName& name) {
    ASSERT_TRUE(world_.files.WriteFile(target_ + "/" + name.path(), "rotten"));
  }
  static std::string Spare(PartitionId partition) {
    return "tool.displaced-" + std::to_string(partition.value);
  }

  PartitionId former_;
  git::ObjectId former_main_;
  git::ObjectId later_main_;
};

TEST_F(ReusedNameTest, AMomentBetweenTwoManifestsHasBoth) {
  ASSERT_TRUE(world_.Rename(former_, "legacy"));
  Reuse();
  const Until moment{.unix_micros = Now()};
  const std::size_t next = ListManifestFiles(files_)->size();
  ArchiveAll();

  ASSERT_EQ(Restore(moment).size(), 2U);
  EXPECT_EQ(RestoredMain("legacy"), former_main_);
  EXPECT_EQ(RestoredMain("tool"), later_main_);

  Damage(ListManifestFiles(files_)->at(next));
  ASSERT_EQ(Restore(moment).size(), 2U);
  EXPECT_EQ(RestoredMain(Spare(former_)), former_main_);
  EXPECT_EQ(RestoredMain("tool"), later_main_);
}

TEST_F(ReusedNameTest, ADamagedManifestOfTheRenameLeavesASpareName) {
  RenameAndDamageManifest();
  Reuse();
  Finish();

  EXPECT_THAT(Restore().at(Spare(former_)).warnings,
              ::testing::ElementsAre(::testing::HasSubstr("was named tool")));
  EXPECT_EQ(RestoredMain(Spare(former_)), former_main_);
  EXPECT_EQ(RestoredMain("tool"), later_main_);
  EXPECT_FALSE(ReadContents(files_, {})->repositories.front().MayHaveSuccessor());
}

TEST_F(ReusedNameTest, ASecondRenameMakesUpForTheDamagedOne) {
  RenameAndDamageManifest();
  ASSERT_TRUE(world_.Rename(former_, "yard"));
  ASSERT_TRUE(txn::AwaitSnapshot(world_.node->meta()));
  Finish();

  EXPECT_THAT(ReadContents(files_, {})->repositories,
              ::testing::ElementsAre(::testing::Field(&ArchivedRepository::name, "yard")));
}

class NewestManifestTest : public ArchiveFixture {
 protected:
  void LoseManifestsAfter(std::size_t kept) {
    while (ListManifestFiles(files_)->size() > kept) {
      ASSERT_TRUE(files_.Remove(ListManifestFiles(files_)->back().path()));
    }
  }
};

TEST_F(NewestManifestTest, ALaterRepositoryIsFoundWithOldOrUnreadableChanges) {
  ArchiveAll();
  const std::size_t kept = ListManifestFiles(files_)->size();
  const Handle repository = world_.Create("a").value();
  const PartitionId partition = repository->partition();
  const git::ObjectId main = Push(*repository, "first");
  ArchiveAll();
  LoseManifestsAfter(kept);
  // As after `repo restore`.
  Rewrite(partition, FilesOf(partition, ".changes").front(),
          [](Segment& segment) { segment.changes.front().time_unix_micros = 1; });
  ASSERT_EQ(Restore().size(), 1U);
  EXPECT_EQ(RestoredMain("a"), main);

  ASSERT_TRUE(world_.files.WriteFile(target_ + "/" + FilesOf(partition, ".changes").front(), ""));
  EXPECT_FALSE(Restore().at("unnamed-" + std::to_string(partition.value)).end);
}

TEST_F(NewestManifestTest, ALaterRepositoryIsFoundBelowAListedPartition) {
  const PartitionId lower = world_.Create("unused").value()->partition();
  ASSERT_TRUE(world_.Delete("unused"));
  ASSERT_TRUE(world_.Create("listed"));
  ArchiveAll();
  const std::size_t kept = ListManifestFiles(files_)->size();
  const PartitionId partition = world_.Create("a").value()->partition();
  const git::ObjectId main = Push(*world_.Find("a").value(), "first");
  ArchiveAll();
  LoseManifestsAfter(kept);
  // As if a node with an earlier block of ids had created it.
  std::filesystem::rename(target_ + "/" + FolderOf(partition), target_ + "/" + FolderOf(lower));

  ASSERT_EQ(Restore().size(), 2U);
  EXPECT_EQ(RestoredMain("a"), main);
}

TEST_F(NewestManifestTest, TheLastUserOfANameKeepsItWhateverItsPartition) {
  ArchiveAll();
  const std::size_t kept = ListManifestFiles(files_)->size();
  std::vector<std::string> folders;
  git::ObjectId main;
  for (const char* content : {"first", "second", "third"}) {
    ASSERT_TRUE(folders.empty() || world_.Delete("a"));
    folders.push_back(target_ + "/" + FolderOf(world_.Create("a").value()->partition()));
    main = Push(*world_.Find("a").value(), content);
    ArchiveAll();
  }
  std::filesystem::rename(folders.front(), target_ + "/" + FolderOf(PartitionId{1000}));

  const std::vector<ManifestFileName> names = ListManifestFiles(files_).value();
  for (std::size_t i = kept; i < names.size(); ++i) {
    ASSERT_TRUE(world_.files.WriteFile(target_ + "/" + names[i].path(), "rotten"));
  }
  ASSERT_EQ(Restore().size(), 3U);
  EXPECT_EQ(RestoredMain("a"), main);

  LoseManifestsAfter(kept);
  ASSERT_EQ(Restore().size(), 3U);
  EXPECT_EQ(RestoredMain("a"), main);
  EXPECT_TRUE(ReadContents(files_, {})->repositories.front().MayHaveSuccessor());
}

TEST_F(NewestManifestTest, AFolderThatCannotBeListedFailsOnlyTheSearch) {
  Push(*world_.Create("a").value(), "first");
  ArchiveAll();
  std::filesystem::create_directory_symlink("99", target_ + "/repositories/99");  // A loop.

  const Result<Contents> searched = ReadContents(files_, {});
  ASSERT_FALSE(searched);
  EXPECT_THAT(searched.error().message(), ::testing::HasSubstr("--skip-failing"));
  EXPECT_EQ(ReadContents(files_, {}, Unlisted::kSkip).value().repositories.size(), 1U);
  EXPECT_EQ(ReadContents(files_, {}, Unlisted::kFindOrPresume).value().repositories.back().name,
            "unnamed-99");
}

TEST_F(NewestManifestTest, ADeletedRepositoryWithLaterFilesStaysDeleted) {
  Push(*world_.Create("a").value(), "first");
  world_.clock.ahead = std::chrono::seconds(30);
  ArchiveAll();
  world_.clock.ahead = std::chrono::seconds(0);
  ASSERT_TRUE(world_.Delete("a"));
  ArchiveAll();

  EXPECT_THAT(ReadContents(files_, {})->repositories, ::testing::IsEmpty());
}

TEST_F(NewestManifestTest, ADeletedRepositoryWithChangesFromAFastClockStaysDeleted) {
  const PartitionId partition = world_.Create("a").value()->partition();
  Push(*world_.Find("a").value(), "first");
  ArchiveAll();
  ASSERT_TRUE(world_.Delete("a"));
  ArchiveAll();
  world_.clock.ahead = std::chrono::minutes(10);
  ArchiveAll();
  Rewrite(partition, FilesOf(partition, ".changes").front(), [](Segment& segment) {
    for (txn::CommittedChange& change : segment.changes) {
      change.time_unix_micros += std::chrono::microseconds(std::chrono::hours(1)).count();
    }
  });

  EXPECT_THAT(ReadContents(files_, {})->repositories, ::testing::IsEmpty());
}

}  // namespace
}  // namespace quorate::archive
