#include "http/download/download_headers.h"

#include <gtest/gtest.h>

namespace quorate::http {
namespace {

TEST(DownloadHeadersTest, AnAsciiNameStaysAsItIs) {
  EXPECT_EQ(ContentDisposition("a+b (1).txt", true),
            "inline; filename=\"a+b (1).txt\"; filename*=UTF-8''a%2Bb%20%281%29.txt");
}

TEST(DownloadHeadersTest, ALongNameFitsAFileSystemAndStaysDistinct) {
  const auto fallback = [](char middle) {
    std::string name;
    for (int i = 0; i < 40; ++i) {
      name += i == 20 ? std::string(1, middle) : "한";
    }
    const std::string header = ContentDisposition(name + ".zip", false);
    return header.substr(header.find('"') + 1, header.rfind('"') - header.find('"') - 1);
  };
  EXPECT_LE(fallback('a').size(), 255U);
  EXPECT_TRUE(fallback('a').ends_with("%ED%95%9C.zip"));
  EXPECT_NE(fallback('a'), fallback('b'));
}

TEST(DownloadHeadersTest, ANameCannotLeaveItsParameter) {
  EXPECT_EQ(
      ContentDisposition("a\";\r\n\xc3\xa9.txt", false),
      "attachment; filename=\"a%22%3B%0D%0A%C3%A9.txt\"; filename*=UTF-8''a%22%3B%0D%0A%C3%A9.txt");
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
