#include "http/lfs/byte_range.h"

#include <gtest/gtest.h>

#include <optional>
#include <string_view>

namespace quorate::http {
namespace {

TEST(ByteRangeTest, FindsTheBytesWithinTheFile) {
  EXPECT_EQ(ParseByteRange("bytes=2-4", 10), (ByteRange{2, 5}));
  EXPECT_EQ(ParseByteRange("Bytes=2-", 10), (ByteRange{2, 10}));
  EXPECT_EQ(ParseByteRange("bytes=9-18446744073709551615", 10), (ByteRange{9, 10}));
  EXPECT_EQ(ParseByteRange("bytes=-3", 10), (ByteRange{7, 10}));
  EXPECT_EQ(ParseByteRange("bytes=-30", 10), (ByteRange{0, 10}));
}

TEST(ByteRangeTest, ARangeBeyondTheEndIsEmpty) {
  for (const std::string_view header : {"bytes=10-", "bytes=11-20", "bytes=-0"}) {
    EXPECT_EQ(ParseByteRange(header, 10), (ByteRange{10, 10})) << header;
  }
}

TEST(ByteRangeTest, IgnoresWhatIsNotOneRange) {
  for (const std::string_view header : {"", "-", "bytes=", "bytes=-", "bytes=4-2", "bytes=0-1,3-4",
                                        "bytes=a-", "bytes=--1", "lines=1-2"}) {
    EXPECT_EQ(ParseByteRange(header, 10), std::nullopt) << header;
  }
}

}  // namespace

}  // namespace quorate::http
