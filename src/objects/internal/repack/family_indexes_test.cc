#include "objects/internal/repack/family_indexes.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "env/posix/hard_link.h"
#include "objects/derived_indexes.h"
#include "objects/query_source.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects::internal {
namespace {

// `store_` is the origin. The fork has its large pack, and neither has an index yet.
class FamilyIndexesTest : public ObjectStoreFixture {
 protected:
  FamilyIndexesTest() {
    options_.indexed_objects_min = 1;
    Reopen();
    Install(Large(200, 1000, &tip_));
    for (int i = 0; i < 5; ++i) {
      tip_ = Push(std::to_string(i));
    }
    store_->Repack({.durable = newest_, .everything = true}).value();
    EXPECT_TRUE(files_.RemoveAll(root() + "/objects/pack/multi-pack-index"));
    fork_ = ObjectStore::Open(ForkRoot(), GetParam(), files_, children_, random_, options_).value();
    EXPECT_TRUE(fork_->ShareWith(*store_, PartitionId{1}, newest_));
  }

  std::string ForkRoot() const { return directory_.path() + "/2"; }
  git::ObjectId Push(const std::string& text) {
    const git::SmallPush push = Small(text, {tip_});
    Install(push.pack);
    return push.commit;
  }
  void IndexOrigin(const git::ObjectId& tip, std::vector<std::string> relatives = {}) {
    store_->Repack({.durable = newest_, .tips = {tip}, .relatives = std::move(relatives)}).value();
  }
  // Returns the suffixes of the shared files, in order.
  std::string IndexFork() {
    fork_->Repack({.durable = newest_, .tips = {tip_}, .relatives = {root()}}).value();
    EXPECT_EQ(fork_->NeedsRepack().value(), RepackNeed::kNone);
    EXPECT_EQ(fork_->NewQuerySource()->commit_graph()->commits(), 6U);
    git::GitRepo repo(GetParam());
    const std::string objects = fork_->objects_directory();
    EXPECT_EQ(repo.RunOver(objects, {"fsck", "--full", tip_.ToHex()}).status, 0);
    EXPECT_EQ(repo.RunOver(objects, {"rev-list", "--test-bitmap", tip_.ToHex()}).status, 0);
    std::vector<std::string> paths = ListDerivedIndexes(files_, objects).value();
    std::ranges::sort(paths);
    std::string shared;
    for (const std::string& path : paths) {
      if (env::HasOtherNames(path) && !path.ends_with(".rev")) {
        shared += path.substr(path.find_last_of(".-"));
      }
    }
    return shared;
  }

  git::ObjectId tip_;
  std::unique_ptr<ObjectStore> fork_;
};

TEST_P(FamilyIndexesTest, AForkLinksTheIndexesOfItsOrigin) {
  IndexOrigin(tip_);
  EXPECT_EQ(IndexFork(), ".graph-index.bitmap");
}

TEST_P(FamilyIndexesTest, NoIndexNamesAnObjectThatTheForkLacks) {
  IndexOrigin(Push("secret"));
  EXPECT_EQ(IndexFork(), "");
}

TEST_P(FamilyIndexesTest, AStoreWithFewObjectsOfItsOwnWritesIndexesThatFitItsRelatives) {
  IndexOrigin(tip_);
  ASSERT_TRUE(files_.RemoveAll(root() + "/objects/pack/multi-pack-index"));
  IndexOrigin(Push("own"), {ForkRoot()});
  EXPECT_EQ(IndexFork(), ".graph-index.bitmap");
}

TEST_P(FamilyIndexesTest, DamagedIndexesAreNotLinked) {
  IndexOrigin(tip_);
  const auto paths = ListDerivedIndexes(files_, root() + "/objects").value();
  for (const std::string& path : paths) {
    if (!path.ends_with("-index")) {
      std::string rotten = files_.ReadFile(path).value();
      rotten[rotten.size() / 2] ^= 1;
      ASSERT_TRUE(files_.RemoveAll(path));
      ASSERT_TRUE(files_.WriteFile(path, rotten));
    }
  }
  EXPECT_EQ(IndexFork(), "");
}

TEST_P(FamilyIndexesTest, DisputedIndexesDoNotComeBack) {
  IndexOrigin(tip_);
  ASSERT_TRUE(fork_->DiscardIndexes(Error(Code::kCorruption, "disputed")));
  EXPECT_EQ(IndexFork(), "");
}

TEST_P(FamilyIndexesTest, AnIndexOfTheSharedPacksGetsNoIncompleteBitmap) {
  // The largest pack has a commit whose last file lies in a pack that is too small to count as shared.
  const git::SmallPush small = Small("small", {tip_});
  Install(small.pack);
  IndexOrigin(small.commit);
  git::PackBuilder builder(GetParam());
  std::vector<git::TreeItem> items;
  for (int i = 1000; i < 3000; ++i) {
    items.push_back({"100644", std::to_string(i), builder.Blob(std::to_string(i))});
  }
  items.push_back({"100644", "last", small.blob});
  const git::ObjectId tip = builder.Commit({.tree = builder.Tree(items), .parents = {}});
  Install(builder.Finish());
  IndexOrigin(tip);
  ASSERT_TRUE(fork_->ShareWith(*store_, PartitionId{1}, newest_));
  ASSERT_TRUE(files_.RemoveAll(ForkRoot() + "/objects/pack/multi-pack-index"));
  ASSERT_TRUE(files_.RemoveAll(root() + "/objects/info/commit-graphs/commit-graph-chain"));
  IndexOrigin(tip, {ForkRoot()});
  EXPECT_EQ(git::GitRepo(GetParam())
                .RunOver(store_->objects_directory(), {"rev-list", "--test-bitmap", tip.ToHex()})
                .status,
            0);
}

TEST_P(FamilyIndexesTest, ABitmapOfAnEarlierReleaseIsNeitherLinkedNorKept) {
  IndexOrigin(tip_);
  const std::string tips = directory_.path() + "/tips";
  ASSERT_TRUE(files_.WriteFile(tips, tip_.ToHex() + "\n"));
  ASSERT_TRUE(files_.RemoveAll(root() + "/objects/pack/multi-pack-index"));
  ASSERT_EQ(git::GitRepo(GetParam())
                .RunOver(store_->objects_directory(),
                         {"multi-pack-index", "write", "--bitmap", "--refs-snapshot=" + tips})
                .status,
            0);
  EXPECT_EQ(IndexFork(), ".graph");
  Reopen();
  EXPECT_FALSE(files_.Exists(root() + "/objects/pack/multi-pack-index"));
  EXPECT_NE(store_->NeedsRepack().value(), RepackNeed::kNone);
  IndexOrigin(tip_);
  Reopen();
  EXPECT_TRUE(files_.Exists(root() + "/objects/pack/multi-pack-index"));
}

INSTANTIATE_TEST_SUITE_P(Formats, FamilyIndexesTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects::internal
