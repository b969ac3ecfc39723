#include "git/object/tree_diff.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "git/testing/object_map.h"

namespace quorate::git {
namespace {

class TreeDiffTest : public ::testing::Test {
 protected:
  using Lines = std::vector<std::string>;

  DiffEnd Diff(const std::optional<ObjectId>& before, const std::optional<ObjectId>& after) {
    seen_.clear();
    return DiffTrees(before, after, find_, budget_, note_).value();
  }
  DiffEnd FindNew(const std::vector<ObjectId>& before, const ObjectId& after) {
    seen_.clear();
    return FindNewFiles(before, after, find_, budget_, note_).value();
  }

  ObjectMap objects_;
  const ObjectId one_ = objects_.Blob("1");
  const ObjectId two_ = objects_.Blob("2");
  const ObjectId folder_ = objects_.Tree({{"100644", "f", one_}});
  static constexpr DiffBudget kPlenty = {
      .trees = 10'000, .tree_bytes = 1 << 30, .files = 10'000, .path_bytes = 1 << 30};
  DiffBudget budget_ = kPlenty;
  Lines seen_;
  const FindTree find_ = [this](const ObjectId& id) { return objects_.Find(id); };
  const VisitFile note_ = [this](const FileChange& change) {
    const char* const kind = !change.before ? "A " : !change.after ? "D " : "M ";
    seen_.push_back(kind + std::string(change.path));
    return Ok();
  };
};

TEST_F(TreeDiffTest, VisitsChangesInTheOrderOfGit) {
  const ObjectId before = objects_.Tree({{"100644", "a", one_},
                                         {"100644", "a.c", one_},
                                         {"40000", "gone", folder_},
                                         {"40000", "same", folder_},
                                         {"100644", "z", one_}});
  const ObjectId after =
      objects_.Tree({{"100644", "a.c", two_}, {"40000", "a", folder_}, {"40000", "same", folder_}});

  EXPECT_EQ(Diff(before, after), DiffEnd::kComplete);
  EXPECT_EQ(seen_, (Lines{"D a", "M a.c", "A a/f", "D gone/f", "D z"}));
  EXPECT_EQ(kPlenty.trees - budget_.trees, 4);  // Not "same".
  EXPECT_EQ(Diff(folder_, std::nullopt), DiffEnd::kComplete);
  EXPECT_EQ(seen_, Lines{"D f"});
}

TEST_F(TreeDiffTest, AChangeOfModeIsAChangeButNoNewFile) {
  for (const char* mode : {"100755", "120000"}) {
    const ObjectId after = objects_.Tree({{mode, "f", one_}});
    Diff(folder_, after);
    EXPECT_EQ(seen_, Lines{"M f"}) << mode;
    FindNew({folder_}, after);
    EXPECT_EQ(seen_, Lines{}) << mode;
  }
  Diff(folder_, objects_.Tree({{"100664", "f", one_}}));
  EXPECT_EQ(seen_, Lines{});
}

TEST_F(TreeDiffTest, ANewFileDiffersFromEveryOldTree) {
  const auto tree = [this](const std::vector<TreeItem>& items) {
    return objects_.Bury(objects_.Tree(items), 1);
  };
  FindNew({tree({{"100644", "a", one_}, {"100644", "c", one_}, {"100644", "gone", one_}}),
           tree({{"100644", "b", one_}, {"100644", "c", one_}})},
          tree({{"100644", "a", one_}, {"100644", "b", one_}, {"100644", "c", two_}}));
  EXPECT_EQ(seen_, Lines{"A d/c"});
}

TEST_F(TreeDiffTest, AnUnsortedTreeHidesNoFile) {
  FindNew({folder_},
          objects_.Tree({{"100644", "f", one_}, {"100644", "f", two_}, {"100644", "a", one_}}));
  EXPECT_EQ(seen_, (Lines{"A f", "A a"}));
}

TEST_F(TreeDiffTest, EndsAtTheGreatestDepth) {
  const ObjectId deepest = objects_.Bury(folder_, kTreeDepthMax);
  EXPECT_EQ(Diff(std::nullopt, deepest), DiffEnd::kComplete);
  EXPECT_EQ(seen_.size(), 1);
  EXPECT_EQ(Diff(std::nullopt, objects_.Bury(deepest, 1)), DiffEnd::kDepth);
}

TEST_F(TreeDiffTest, EachPartOfTheBudgetEndsARepeatedFolder) {
  ObjectId bomb = objects_.Repeat("100644", one_, 10);
  for (int i = 0; i < 20; ++i) {
    bomb = objects_.Repeat("40000", bomb, 10);
  }
  EXPECT_EQ(Diff(std::nullopt, bomb), DiffEnd::kFiles);
  EXPECT_EQ(seen_.size(), kPlenty.files);

  budget_ = kPlenty;
  budget_.trees = 22;
  EXPECT_EQ(Diff(std::nullopt, bomb), DiffEnd::kTrees);
  EXPECT_EQ(seen_.size(), 20);

  budget_ = kPlenty;
  budget_.tree_bytes = 1000;
  EXPECT_EQ(Diff(bomb, std::nullopt), DiffEnd::kTreeBytes);

  budget_ = kPlenty;
  budget_.path_bytes = 300;
  EXPECT_EQ(Diff(std::nullopt, bomb), DiffEnd::kPathBytes);
  EXPECT_EQ(seen_.size(), 2);
}

TEST_F(TreeDiffTest, LargeTreesEndItWithoutAnError) {
  const ObjectId large = objects_.Tree({{"100644", std::string(16 << 20, 'x'), one_}});
  EXPECT_EQ(Diff(std::nullopt, objects_.Tree({{"100644", "a", one_}, {"40000", "b", large}})),
            DiffEnd::kTreeSize);
  EXPECT_EQ(seen_, Lines{"A a"});

  // Each can be read, but not all at once.
  const ObjectId old = objects_.Tree({{"100644", std::string(15 << 20, 'x'), one_}});
  EXPECT_EQ(FindNew(std::vector(9, old), folder_), DiffEnd::kTreeSize);
}

TEST_F(TreeDiffTest, FailsForAMalformedTreeAndLikeItsVisitor) {
  const ObjectId malformed = objects_.Add(ObjectType::kTree, "100644 f");
  EXPECT_EQ(DiffTrees(folder_, malformed, find_, budget_, note_).error().code(),
            Code::kInvalidArgument);
  const auto cancel = [](const FileChange&) { return Status(Error(Code::kCancelled, "enough")); };
  EXPECT_EQ(DiffTrees(std::nullopt, folder_, find_, budget_, cancel).error().code(),
            Code::kCancelled);
}

}  // namespace
}  // namespace quorate::git
