#include "query/history/object_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "query/testing/test_repo.h"

namespace quorate::query {
namespace {

TEST(ObjectTextTest, LateHeadersChangeNeitherTreeNorParents) {
  TestRepo test(CommitOfFiles({{"a", "a"}}));
  const std::string tree = test.TreeOf("main").ToHex();
  const std::string parent = test.Branch("main").ToHex();
  const std::string other(40, '1');
  const std::string content =
      "tree " + tree + "\nparent " + parent +
      "\nauthor A <a@b> 1 +0000\ncommitter A <a@b> 1 +0000\nencoding latin1\ntree " + other +
      "\nparent " + other + "\nencoding utf-16\n\ntext\n";
  const ObjectId id = test.repo().objects().Write(ObjectType::kCommit, content).value();

  const CommitText commit = ReadCommit(test.repo(), id, nullptr).value();

  EXPECT_EQ(commit.tree.ToHex(), tree);
  EXPECT_THAT(commit.parents, ::testing::ElementsAre(test.Branch("main")));
  EXPECT_EQ(commit.encoding, "latin1");
  EXPECT_EQ(commit.message, "text\n");
}

TEST(ObjectTextTest, TheFirstTaggerCounts) {
  TestRepo test(CommitOfFiles({{"a", "a"}}));
  const std::string content =
      "object " + test.Branch("main").ToHex() +
      "\ntype commit\ntag v1\ntagger A <a@b> 1 +0000\ntagger B <b@b> 1 +0000\n\ntext\n";
  const ObjectId id = test.repo().objects().Write(ObjectType::kTag, content).value();

  EXPECT_EQ(ReadTag(test.repo(), id, nullptr).value().tagger.value_or(Person()).name, "A");
}

}  // namespace
}  // namespace quorate::query
