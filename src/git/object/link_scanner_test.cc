#include "git/object/link_scanner.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <vector>

#include "git/testing/pack_builder.h"

namespace quorate::git {
namespace {

class LinkScannerTest : public ::testing::TestWithParam<ObjectFormat> {
 protected:
  // Whatever the size of the pieces.
  static void ExpectLinks(ObjectType type, const std::string& content,
                          const std::vector<ObjectId>& expected) {
    for (std::size_t piece = 1; piece <= content.size(); ++piece) {
      std::vector<ObjectId> found;
      LinkScanner scanner(GetParam(), type);
      for (std::size_t at = 0; at < content.size(); at += piece) {
        scanner.Add(content.substr(at, piece),
                    [&found](const ObjectId& to) { found.push_back(to); });
      }
      ASSERT_EQ(found, expected) << "pieces of " << piece;
    }
  }

  const ObjectId a_ = IdOf(GetParam(), ObjectType::kBlob, "a");
  const ObjectId b_ = IdOf(GetParam(), ObjectType::kBlob, "b");
  const ObjectId c_ = IdOf(GetParam(), ObjectType::kBlob, "c");
};

TEST_P(LinkScannerTest, FindsTheLinksOfEachType) {
  const std::string commit =
      CommitContent({.tree = a_, .parents = {b_, c_}, .message = "parent " + a_.ToHex() + "\n"});
  ExpectLinks(ObjectType::kCommit, commit, {a_, b_, c_});
  ExpectLinks(ObjectType::kBlob, commit, {});
  ExpectLinks(ObjectType::kTag, TagContent({.target = b_}), {b_});
  ExpectLinks(ObjectType::kTree,
              TreeContent({{"100644", "a b", a_}, {"160000", "module", b_}, {"040000", "c", c_}}),
              {a_, c_});
}

TEST_P(LinkScannerTest, EndsWhereATreeIsMalformed) {
  ExpectLinks(ObjectType::kTree,
              TreeContent({{"120000", "a", a_}, {"1x", "b", b_}, {"100644", "c", c_}}), {a_});
}

INSTANTIATE_TEST_SUITE_P(Formats, LinkScannerTest,
                         ::testing::Values(ObjectFormat::kSha1, ObjectFormat::kSha256));

}  // namespace
}  // namespace quorate::git
