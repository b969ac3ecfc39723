#include "base/percent.h"

#include <gtest/gtest.h>

namespace quorate {
namespace {

TEST(PercentTest, EscapesWhatIsReserved) {
  EXPECT_EQ(PercentEncode("a-._~/c# \xff"), "a-._~%2Fc%23%20%FF");
  EXPECT_EQ(PercentEncode("a/c#", "/"), "a/c%23");
}

TEST(PercentTest, EscapesAreDecodedOnce) {
  EXPECT_EQ(PercentDecode("a%2Fb"), "a/b");
  EXPECT_EQ(PercentDecode("a%252Fb"), "a%2Fb");
  EXPECT_EQ(PercentDecode(""), "");
}

TEST(PercentTest, MalformedEscapesAreRefused) {
  EXPECT_EQ(PercentDecode("%"), std::nullopt);
  EXPECT_EQ(PercentDecode("a%2"), std::nullopt);
  EXPECT_EQ(PercentDecode("%zz"), std::nullopt);
  EXPECT_EQ(PercentDecode("a%2fb", "/"), std::nullopt);
  EXPECT_EQ(PercentDecodeLeniently("%zz%%41+%4"), "%zz%A+%4");
}

TEST(PercentTest, PrintableBytesMayStay) {
  for (int byte = 0; byte < 256; ++byte) {
    const std::string text(1, static_cast<char>(byte));
    EXPECT_EQ(PercentEncodeUnprintable(text) == text, byte >= ' ' && byte <= '~' && byte != '%');
    EXPECT_EQ(PercentDecode(PercentEncodeUnprintable(text)), text);
  }
}

}  // namespace
}  // namespace quorate
