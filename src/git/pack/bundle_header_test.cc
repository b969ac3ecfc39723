#include "git/pack/bundle_header.h"

#include <gtest/gtest.h>

#include "base/testing/pieces.h"
#include "git/testing/git_repo.h"

namespace quorate::git {
namespace {

TEST(BundleHeaderTest, ReadsTheBundlesOfGitAndLeavesThePack) {
  for (const ObjectFormat format : {ObjectFormat::kSha1, ObjectFormat::kSha256}) {
    GitRepo repo(format);
    const std::string tree = repo.Output({"mktree"});
    const std::string base = repo.Output({"commit-tree", "-m", "the base", tree});
    const std::string tip = repo.Output({"commit-tree", "-m", "tip", "-p", base, tree});
    repo.Output({"update-ref", "refs/heads/a", tip});
    const std::string bundle =
        repo.Output({"bundle", "create", "-q", "-", base + "..refs/heads/a"});
    for (const std::size_t size : {1U, 7U, 10'000U}) {
      BundleHeaderParser parser(format);
      std::string pack;
      for (const std::string& piece : PiecesOf(bundle, size)) {
        std::string_view input = piece;
        ASSERT_TRUE(parser.Feed(input));
        pack += input;
      }
      EXPECT_TRUE(parser.complete());
      EXPECT_TRUE(pack.starts_with("PACK"));
      EXPECT_EQ(parser.header().prerequisites, std::vector{*ObjectId::FromHex(format, base)});
      ASSERT_EQ(parser.header().refs.size(), 1U);
      EXPECT_EQ(parser.header().refs[0].first, "refs/heads/a");
      EXPECT_EQ(parser.header().refs[0].second.ToHex(), tip);
    }
  }
}

TEST(BundleHeaderTest, RefusesWhatItCannotImport) {
  const std::string v2 = "# v2 git bundle\n";
  const std::string v3 = "# v3 git bundle\n";
  const std::string id(40, '1');
  for (const std::string& header :
       {std::string("\n"), std::string("# v4 git bundle\n"), std::string(17, 'x'),
        v3 + "@filter=blob:none\n", v3 + "@object-format=md5\n", v3 + "@object-format=sha256\n\n",
        v2 + id + "\n", v2 + id + " \n", v2 + id + "1 refs/heads/a\n", v2 + "-\n", v2 + "-xyz\n"}) {
    std::string_view input = header;
    EXPECT_EQ(BundleHeaderParser(ObjectFormat::kSha1).Feed(input).error().code(),
              Code::kInvalidArgument)
        << header;
  }
  std::string_view of_sha1 = "# v2 git bundle\n\n";
  EXPECT_FALSE(BundleHeaderParser(ObjectFormat::kSha256).Feed(of_sha1));
}

}  // namespace
}  // namespace quorate::git
