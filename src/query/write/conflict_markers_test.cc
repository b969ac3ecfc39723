#include "query/write/conflict_markers.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <string_view>

namespace quorate::query {
namespace {

Result<std::string> Take(std::string_view text, std::string& asked, bool ends_with_newline = true) {
  return TakeSides(text, {"us", "them"}, ends_with_newline,
                   [&asked](std::size_t theirs, std::size_t ours) -> Result<bool> {
                     const bool is_first = asked.empty();
                     asked += std::to_string(theirs) + "_" + std::to_string(ours) + " ";
                     return is_first;
                   });
}

TEST(ConflictMarkersTest, TakesOneSideOfEachConflict) {
  std::string asked;
  EXPECT_EQ(Take("a\n<<<<<<< us\nb\nc\n=======\nd\n>>>>>>> them\n\\e\n<<<<<<< "
                 "us\nf\n=======\ng\n>>>>>>> them\n",
                 asked)
                .value(),
            "a\nb\nc\n\\e\ng\n");
  EXPECT_EQ(asked, "2_2 4_5 ");
}

TEST(ConflictMarkersTest, KeepsTheLineEnds) {
  std::string asked;
  EXPECT_EQ(Take("a\r\n<<<<<<< us\r\nb\r\n=======\r\n>>>>>>> them\r\n", asked,
                 /*ends_with_newline=*/false)
                .value(),
            "a\r\nb");
}

TEST(ConflictMarkersTest, RefusesMarkersOutOfOrder) {
  std::string asked;
  EXPECT_FALSE(Take("Title\n=======\n", asked));
  EXPECT_FALSE(Take("<<<<<<< us\na\n", asked));
}

}  // namespace

}  // namespace quorate::query
