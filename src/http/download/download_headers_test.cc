#include "http/download/download_headers.h"

#include <gtest/gtest.h>

namespace quorate::http {
namespace {

TEST(DownloadHeadersTest, ANameCannotLeaveItsParameter) {
  EXPECT_EQ(ContentDisposition("a\";\r\n\xc3\xa9.txt", false),
            "attachment; filename=\"a______.txt\"; filename*=UTF-8''a%22%3B%0D%0A%C3%A9.txt");
}

TEST(DownloadHeadersTest, OnlyTheLastEndingMakesAPicture) {
  EXPECT_EQ(PictureTypeOf("a.html.PNG"), "image/png");
  EXPECT_EQ(PictureTypeOf("a.png.html"), "");
  EXPECT_EQ(PictureTypeOf("png"), "");
}

TEST(DownloadHeadersTest, TagsAreComparedWholeAndWeakly) {
  EXPECT_TRUE(ListsEntityTag(R"("x", W/"ab")", R"("ab")"));
  EXPECT_TRUE(ListsEntityTag("*", R"("ab")"));
  EXPECT_FALSE(ListsEntityTag(R"("ab-7")", R"("ab")"));
  EXPECT_FALSE(ListsEntityTag("", R"("ab")"));
}

}  // namespace
}  // namespace quorate::http
