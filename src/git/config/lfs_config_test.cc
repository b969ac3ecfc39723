#include "git/config/lfs_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quorate::git {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(LfsConfigTest, ReadsTheSyntaxOfGit) {
  for (const char* const text :
       {"[lfs]\n\turl = https://a/b\n", "[LFS] Url=https://a/b", "[lfs]\r\nurl = https://a/b \r\n",
        "\xef\xbb\xbf# text\n[lfs]\nurl = \"https://a/b\" ; text\n", "[lfs]\nurl = https:\\\n//a/b",
        "[lfs]\nurl = old\nlocksverify\nurl = https://a/b",
        "[remote \"a\\\"\"]\nlfsurl = https://a/b", "[remote.origin]\nlfsurl = https://a/b",
        "[remote \"origin\"]\nlfsurl = other\n[lfs]\nurl = https://a/b"}) {
    EXPECT_THAT(ParseLfsUrls(text), ElementsAre("https://a/b")) << text;
  }
  EXPECT_THAT(ParseLfsUrls("[lfs]\nurl = \"a # b\"  c\\\\"), ElementsAre("a # b  c\\"));
}

TEST(LfsConfigTest, OtherSettingsAndMalformedFilesNameNoStore) {
  for (const char* const text :
       {"", "[lfs]\nurl =\n", "[lfs]\n#url = a", "[lfs]\npushurl = a", "[lfs \"x\"]\nurl = a",
        "url = a", "[lfs\nurl = a", "[lfs]\nurl = \"a", "[lfs]\nurl = a\\q", "[lfs \"x",
        "[lfs]\nurl = a\n=", "[lfs]\nurl a"}) {
    EXPECT_THAT(ParseLfsUrls(text), IsEmpty()) << text;
  }
}

}  // namespace
}  // namespace quorate::git
