#include "base/byte_size.h"

#include <gtest/gtest.h>

namespace quorate {
namespace {

TEST(ByteSizeTest, ParsesUnits) {
  EXPECT_EQ(ParseByteSize("0"), 0U);
  EXPECT_EQ(ParseByteSize("010k"), 10240U);
  EXPECT_EQ(ParseByteSize("500G"), 500ULL << 30);
  EXPECT_EQ(ParseByteSize("8388607t"), 8388607ULL << 40);
  for (const char* text : {"", "m", "-1", "1.5g", "1mb", " 1", "8388608t"}) {
    EXPECT_EQ(ParseByteSize(text), std::nullopt) << text;
  }
}

TEST(ByteSizeTest, PrintsTheLargestUnit) {
  EXPECT_EQ(ReadableSize(1023), "1023 bytes");
  EXPECT_EQ(ReadableSize(3 << 19), "1.5 MiB");
}

}  // namespace
}  // namespace quorate
