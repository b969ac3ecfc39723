#include "exporter/archive_export.h"

#include <cstddef>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "exporter/testing/export_fixture.h"
#include "git/pack/pack_reader.h"
#include "objects/testing/read_object.h"

namespace quorate::exporter {
namespace {

class ArchiveExportTest : public ExportFixture {
 protected:
  // Changes one byte of the commit, which is whole, in the first pack of the repository that has it.
  void Spoil(const Handle& repository, const git::ObjectId& commit) {
    for (const std::string& name : FilesOf(repository->partition(), ".pack")) {
      std::string pack = files_.Read(name).value();
      const auto objects =
          git::ReadPack(commit.format(), pack, {}, [&](const git::ObjectId& id, std::size_t) {
            return objects::ReadObject(repository->objects(), id);
          });
      for (const git::UnpackedObject& object : objects.value()) {
        if (object.id == commit) {
          pack.at(object.stored.offset + 4) ^= '\xff';
          ASSERT_TRUE(world_.files.WriteFile(target_ + "/" + name, pack));
          return;
        }
      }
    }
    FAIL() << "no pack has the commit";
  }
};

TEST_F(ArchiveExportTest, ForksStandAloneAndASecondRunRestoresOnlyWhatHasChanged) {
  const git::ObjectId first = Push(*repository_, "first");
  const git::ObjectId hidden = Push(*repository_, "hidden", {first});
  ArchiveAll();
  const Handle fork = Fork("a", "b", first);
  Fork("b", "c", first);
  ArchiveAll();
  FromArchive({.repositories_per_node = 2});
  EXPECT_EQ(scratch_nodes_, 2);
  ExpectRefs("a.git", {{kMain, hidden}});
  ExpectRefs("c.git", {{kMain, first}});
  const git::ObjectId own = Push(*fork, "own", {first});
  ArchiveAll();
  EXPECT_EQ(FromArchive({.repositories_per_node = 2}), (Outcomes{{"a", Outcome::kUnchanged},
                                                                 {"b", Outcome::kExported},
                                                                 {"c", Outcome::kUnchanged}}));
  EXPECT_EQ(scratch_nodes_, 3);
  ExpectRefs("b.git", {{kMain, own}});
  EXPECT_THAT(Listing(), testing::ElementsAre("a.git", "b.git", "c.git"));
}

TEST_F(ArchiveExportTest, APurgedObjectIsInNoMomentUntilAPushBringsItBack) {
  const git::ObjectId tainted = Push(*repository_, "secret");
  const Lsn entry = repository_->transactions().LocalSnapshot()->lsn();
  ArchiveAll();
  const git::ObjectId clean = Push(*repository_, "clean");
  ASSERT_TRUE(archive::RecordPurge(world_.node->meta(), repository_->partition(),
                                   {BlobOf("secret")}, world_.wall.Now(), {}));
  ArchiveAll();
  EXPECT_EQ(FromArchive({.until = {.lsn = entry}}), (Outcomes{{"a", Outcome::kIncomplete}}));
  EXPECT_TRUE(Has("a.git%incomplete", tainted));
  EXPECT_FALSE(Has("a.git%incomplete", BlobOf("secret")));
  FromArchive();
  ExpectRefs("a.git", {{kMain, clean}});
  Push(*repository_, "secret");
  ArchiveAll();
  FromArchive();
  ExpectRefs("a.git", {{kMain, tainted}});
  EXPECT_THAT(reports_["a"].warnings, Mentions("brought it back"));
}

TEST_F(ArchiveExportTest, ARepeatFollowsRenamesAndDeletions) {
  expects_warnings_ = true;
  Push(*repository_, "first");
  Push(*world_.Create("gone").value(), "other");
  ArchiveAll();
  FromArchive();
  ASSERT_TRUE(world_.Delete("gone"));
  ArchiveAll();
  FromArchive({.is_partial = true});
  EXPECT_THAT(Listing(), testing::ElementsAre("a.git", "gone.git"));
  ASSERT_TRUE(world_.Rename(repository_->partition(), "b"));
  ArchiveAll();
  FromArchive();
  EXPECT_THAT(Listing(), testing::ElementsAre("b.git", "gone.git%superseded-3"));
}

TEST_F(ArchiveExportTest, ALostSegmentFailsOneRepositoryAndSparesItsEarlierExport) {
  const git::ObjectId first = Push(*repository_, "first");
  ArchiveAll();
  FromArchive();
  const git::ObjectId second = Push(*repository_, "second", {first});
  Push(*world_.Create("b").value(), "other");
  ArchiveAll();
  ASSERT_TRUE(files_.Remove(FilesOf(repository_->partition(), ".changes").back()));
  EXPECT_EQ(FromArchive(), (Outcomes{{"a", Outcome::kIncomplete}, {"b", Outcome::kExported}}));
  ExpectRefs("a.git%incomplete", {{kMain, first}, {"refs/export/found/" + second.ToHex(), second}});
  ExpectRefs("a.git", {{kMain, first}});
}

TEST_F(ArchiveExportTest, AWholeExportDeletesAnIncompleteOneOnlyWithAllItsFoundTips) {
  const git::ObjectId first = Push(*repository_, "first");
  ArchiveAll();
  const git::ObjectId second = Push(*repository_, "second", {first});
  ArchiveAll();
  const std::string segment = target_ + "/" + FilesOf(repository_->partition(), ".changes").back();
  std::filesystem::rename(segment, folder_.path() + "/away");
  EXPECT_EQ(FromArchive(), (Outcomes{{"a", Outcome::kIncomplete}}));
  std::filesystem::rename(folder_.path() + "/away", segment);

  const git::ObjectId other = Push(*repository_, "other", {first});
  ArchiveAll();
  EXPECT_EQ(FromArchive(), (Outcomes{{"a", Outcome::kExported}}));
  EXPECT_THAT(reports_["a"].warnings, Mentions("a.git%incomplete stays"));
  ASSERT_TRUE(Has("a.git%incomplete", second));

  Push(*repository_, "merge", {other, second});
  ArchiveAll();
  EXPECT_EQ(FromArchive(), (Outcomes{{"a", Outcome::kExported}}));
  EXPECT_FALSE(std::filesystem::exists(to_ + "/a.git%incomplete"));
}

TEST_F(ArchiveExportTest, ALostSegmentBringsNoPurgedObjectBack) {
  Push(*repository_, "secret");
  ArchiveAll();
  const git::ObjectId clean = Push(*repository_, "clean");
  ASSERT_TRUE(archive::RecordPurge(world_.node->meta(), repository_->partition(),
                                   {BlobOf("secret")}, world_.wall.Now(), {}));
  ArchiveAll();
  const std::string rewrite = FilesOf(repository_->partition(), ".changes").back();
  Push(*repository_, "later", {clean}, "refs/heads/other");
  ArchiveAll();
  ASSERT_TRUE(files_.Remove(rewrite));

  EXPECT_EQ(FromArchive(), (Outcomes{{"a", Outcome::kIncomplete}}));
  EXPECT_FALSE(Has("a.git%incomplete", BlobOf("secret")));
}

TEST_F(ArchiveExportTest, ADamagedPackCostsNeitherItsOtherObjectsNorLaterPushes) {
  const Chain chain = PushChain(*repository_, 6);
  const git::ObjectId tainted = Push(*repository_, "secret", {chain.commits[2]}, "refs/heads/leak");
  ArchiveAll();
  const git::ObjectId clean = Push(*repository_, "clean", {}, "refs/heads/leak");
  const git::ObjectId later = Push(*repository_, "later", {chain.commits.back()});
  const Lsn entry = repository_->transactions().LocalSnapshot()->lsn();
  Upload("file");
  const auto purged_file =
      git::ObjectId::FromRaw(git::ObjectFormat::kSha256, Upload("secret file").view());
  ArchiveAll();
  const git::ObjectId last = Push(*repository_, "last", {later});
  ASSERT_TRUE(archive::RecordPurge(world_.node->meta(), repository_->partition(),
                                   {BlobOf("secret"), purged_file.value()}, world_.wall.Now(), {}));
  ArchiveAll();
  Spoil(repository_, chain.commits[3]);

  EXPECT_EQ(FromArchive(), (Outcomes{{"a", Outcome::kIncomplete}}));

  const std::string result = "a.git%incomplete";
  EXPECT_EQ(Git(result, {"rev-parse", kMain, "leak"}), last.ToHex() + "\n" + clean.ToHex() + "\n");
  EXPECT_THAT(Lacking(result, chain), testing::ElementsAre(chain.commits[3]));
  EXPECT_FALSE(Has(result, BlobOf("secret")) || Has(result, tainted));
  EXPECT_EQ(reports_["a"].lfs_files, 1);
  EXPECT_THAT(reports_["a"].errors, Mentions("1 of its 21 objects cannot be read"));

  std::filesystem::remove_all(to_);
  FromArchive({.until = {.lsn = entry}});
  EXPECT_EQ(Git(result, {"rev-parse", kMain}), later.ToHex() + "\n");
  EXPECT_FALSE(Has(result, last));
}

TEST_F(ArchiveExportTest, AWrongByteOfAnEncryptedPackCostsOneObject) {
  const Chain chain = PushChain(*repository_, 6);
  ArchiveAll();
  const std::string id = files_.ReadId().value();
  const std::string plain = std::exchange(target_, target_ + "-encrypted");
  ASSERT_TRUE(world_.files.CreateDirectories(target_));
  files_ = archive::ArchiveFiles(std::make_unique<archive::Folder>(target_, world_.files),
                                 archive::Cipher::FromText(std::string(64, '7')).value());
  for (const auto& file : std::filesystem::recursive_directory_iterator(plain)) {
    if (file.is_regular_file() && file.path().parent_path() != plain) {
      ASSERT_TRUE(files_.Write(file.path().lexically_relative(plain),
                               world_.files.ReadFile(file.path()).value()));
    }
  }
  ASSERT_TRUE(files_.WriteId(id));
  const std::string path = target_ + "/" + FilesOf(repository_->partition(), ".pack").front();
  std::string bytes = world_.files.ReadFile(path).value();
  bytes.at(100) ^= 1;  // Within the newest commit.
  ASSERT_TRUE(world_.files.WriteFile(path, bytes));
  EXPECT_EQ(FromArchive(), (Outcomes{{"a", Outcome::kIncomplete}}));
  EXPECT_THAT(Lacking("a.git%incomplete", chain), testing::ElementsAre(chain.commits.back()));
}

TEST_F(ArchiveExportTest, ADamagedForkGetsNoObjectOfItsOrigin) {
  const Chain chain = PushChain(*repository_, 6);
  const git::ObjectId hidden = Push(*repository_, "hidden", {chain.commits[1]}, "refs/hidden/one");
  ArchiveAll();
  const Handle fork = Fork("a", "fork", chain.commits.back());
  const git::ObjectId own = Push(*fork, "own", {chain.commits.back()});
  ArchiveAll();
  const git::ObjectId tip = Push(*fork, "tip", {own});
  ArchiveAll();
  for (const auto& [repository, lost] : {std::pair(fork, own), {repository_, chain.commits[3]}}) {
    Spoil(repository, lost);
    FromArchive();
    const std::string result = "fork.git%incomplete";
    EXPECT_TRUE(Has(result, tip) && Has(result, BlobOf("own")) && Has(result, chain.commits[4]));
    EXPECT_FALSE(Has(result, hidden) || Has(result, BlobOf("hidden")));
  }
}

}  // namespace
}  // namespace quorate::exporter
