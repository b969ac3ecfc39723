#include "query/browse/search.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "query/testing/test_repo.h"

namespace quorate::query {
namespace {

// Reads all pages of `limit` files. A "|" stands between two pages.
std::string Searched(TestRepo& test, SearchOptions options, int limit = 100) {
  const Entry top{"", git::kDirectoryMode, test.TreeOf("main")};
  DeclaredEncodings declared(test.repo(), top.id, "");
  for (std::string text;; text += "|") {
    int count = 0;
    const auto add = [&](const FoundFile& file) -> Status {
      if (++count > limit) {
        return Enough();
      }
      text += fmt::format("{} {}", file.entry.path, file.line_count);
      for (const FoundLine& line : file.lines) {
        text += fmt::format(" {}:{}[{}]{}{}", line.number, line.before, line.match, line.after,
                            line.cut ? "..." : "");
      }
      text += ";";
      return Ok();
    };
    const SearchEnd end = SearchFiles(test.repo(), top, declared, options, add).value();
    if (!end.next) {
      return text;
    }
    options.offset = *end.next;
  }
}

TEST(FileSearchTest, FindsLiteralTextInEachEncoding) {
  TestRepo test(CommitOfFiles({{"a", "äx\n\n1ä.2ä.\r\nx\nÄ."},
                               {"b", "\xE4."},
                               {"c", std::string("\xFF\xFE\xE4\0.\0", 6)},
                               {"d", std::string("ä.\0", 4)}}));
  EXPECT_EQ(Searched(test, {.wanted = "ä."}), "a 2 3:1[ä.]2ä. 5:[Ä.];b 1 1:[ä.];c 1 1:[ä.];");
  EXPECT_EQ(Searched(test, {.wanted = "Ä.", .match_case = true}), "a 1 5:[Ä.];");
}

TEST(FileSearchTest, FindsAPatternInEachEncoding) {
  TestRepo test(CommitOfFiles(
      {{"a", "\xE4 One1"}, {"b", std::string("\xFF\xFE\xE4\0t\0w\0o\0", 10)}, {"c", "\xE4 six"}}));
  const auto find = [&test](const char* pattern) {
    return Searched(test, {.wanted = pattern, .is_pattern = true});
  };
  EXPECT_EQ(find("one[0-9]|two$"), "a 1 1:ä [One1];b 1 1:ä[two];");
  EXPECT_EQ(find("two|^. s"), "b 1 1:ä[two];c 1 1:[ä s]ix;");
  EXPECT_EQ(find("two|^.{5}$"), "b 1 1:ä[two];c 1 1:[ä six];");
  EXPECT_EQ(find("ät"), "b 1 1:[ät]wo;");
}

TEST(FileSearchTest, FollowsTheDeclaredEncoding) {
  TestRepo test(CommitOfFiles({{".gitattributes", "* encoding=KOI8-R"},
                               {"a", "\xE4\xC1"},
                               {"b", "Да"},
                               {"c", "\xC4\xE0"}}));
  EXPECT_EQ(Searched(test, {.wanted = "да"}), "a 1 1:[Да];b 1 1:[Да];");
}

TEST(FileSearchTest, EachLimitIsReportedAndLosesNothing) {
  const std::string dots(199, '.');
  TestRepo test(CommitOfFiles({{"a", "x\nx"}, {"b", "y" + dots + "ä"}, {"c/d", "x"}}));
  EXPECT_EQ(Searched(test, {.wanted = "x", .lines_max = 1}, 1), "a 2 1:[x];|c/d 1 1:[x];");
  EXPECT_EQ(Searched(test, {.wanted = "x", .lines_max = 0, .read_bytes_max = 1}), "a 2;||c/d 1;");
  EXPECT_EQ(Searched(test, {.wanted = "y"}, 1), "b 1 1:[y]" + dots + "...;");
}

TEST(FileSearchTest, ANameMatchesWithAllWords) {
  TestRepo test(CommitOfFiles({{"src/Main.c", ""}, {"src/other.c", "main"}, {"main.txt", ""}}));
  EXPECT_EQ(Searched(test, {.wanted = "main  src", .in_names = true}), "src/Main.c 0;");
}

}  // namespace
}  // namespace quorate::query
