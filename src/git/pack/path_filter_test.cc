#include "git/pack/path_filter.h"

#include <gtest/gtest.h>

namespace quorate::git {
namespace {

// The filters that Git writes for a commit that adds a file with this name.
TEST(PathFilterTest, Version1HasEitherHashOfAPathBeyondAscii) {
  const PathKey cent("\xc2\xa2");
  const std::string_view of_signed = "\x52\xa9";
  const std::string_view of_unsigned = "\xc0\x1f";
  EXPECT_TRUE(PathFilter(of_signed, 1, 7).MayHave(cent));
  EXPECT_TRUE(PathFilter(of_unsigned, 1, 7).MayHave(cent));
  EXPECT_TRUE(PathFilter(of_unsigned, 2, 7).MayHave(cent));
  EXPECT_FALSE(PathFilter(of_signed, 2, 7).MayHave(cent));
  EXPECT_FALSE(PathFilter(of_unsigned, 1, 7).MayHave(PathKey("other")));
}

TEST(PathFilterTest, AFilterThatIsTooLargeOrNotComputedRulesOutNothing) {
  EXPECT_TRUE(PathFilter("\xff", 1, 7).MayHave(PathKey("a")));
  EXPECT_TRUE(PathFilter("", 1, 7).MayHave(PathKey("a")));
  EXPECT_FALSE(PathFilter(std::string_view("\0", 1), 1, 7).MayHave(PathKey("a")));
}

}  // namespace
}  // namespace quorate::git
