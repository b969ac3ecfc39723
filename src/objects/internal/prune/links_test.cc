#include "objects/internal/prune/links.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <vector>

#include "git/testing/pack_builder.h"

namespace quorate::objects {
namespace {

class LinkScannerTest : public ::testing::TestWithParam<git::ObjectFormat> {
 protected:
  // Whatever the size of the pieces.
  static void ExpectLinks(git::ObjectType type, const std::string& content,
                          const std::vector<git::ObjectId>& expected) {
    for (std::size_t piece = 1; piece <= content.size(); ++piece) {
      std::vector<git::ObjectId> found;
      internal::LinkScanner scanner(GetParam(), type);
      for (std::size_t at = 0; at < content.size(); at += piece) {
        scanner.Add(content.substr(at, piece),
                    [&found](const git::ObjectId& to) { found.push_back(to); });
      }
      ASSERT_EQ(found, expected) << "pieces of " << piece;
    }
  }

  const git::ObjectId a_ = git::IdOf(GetParam(), git::ObjectType::kBlob, "a");
  const git::ObjectId b_ = git::IdOf(GetParam(), git::ObjectType::kBlob, "b");
  const git::ObjectId c_ = git::IdOf(GetParam(), git::ObjectType::kBlob, "c");
};

TEST_P(LinkScannerTest, FindsTheLinksOfEachType) {
  const std::string commit = git::CommitContent(
      {.tree = a_, .parents = {b_, c_}, .message = "parent " + a_.ToHex() + "\n"});
  ExpectLinks(git::ObjectType::kCommit, commit, {a_, b_, c_});
  ExpectLinks(git::ObjectType::kBlob, commit, {});
  ExpectLinks(git::ObjectType::kTag, git::TagContent({.target = b_}), {b_});
  ExpectLinks(
      git::ObjectType::kTree,
      git::TreeContent({{"100644", "a b", a_}, {"160000", "module", b_}, {"040000", "c", c_}}),
      {a_, c_});
}

TEST_P(LinkScannerTest, EndsWhereATreeIsMalformed) {
  ExpectLinks(git::ObjectType::kTree,
              git::TreeContent({{"120000", "a", a_}, {"1x", "b", b_}, {"100644", "c", c_}}), {a_});
}

INSTANTIATE_TEST_SUITE_P(Formats, LinkScannerTest,
                         ::testing::Values(git::ObjectFormat::kSha1, git::ObjectFormat::kSha256));

}  // namespace
}  // namespace quorate::objects
