#include "exporter/archive_export.h"

#include "exporter/testing/export_fixture.h"

namespace quorate::exporter {
namespace {

using ArchiveExportTest = ExportFixture;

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
  Push(*repository_, "second", {first});
  Push(*world_.Create("b").value(), "other");
  ArchiveAll();
  ASSERT_TRUE(files_.Remove(FilesOf(repository_->partition(), ".changes").back()));
  EXPECT_EQ(FromArchive(), (Outcomes{{"a", Outcome::kIncomplete}, {"b", Outcome::kExported}}));
  ExpectRefs("a.git%incomplete", {{kMain, first}});
  ExpectRefs("a.git", {{kMain, first}});
}

}  // namespace
}  // namespace quorate::exporter
