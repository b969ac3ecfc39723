#include "base/bytes.h"

#include <gtest/gtest.h>

namespace quorate {
namespace {

TEST(BytesTest, BigEndianSortsAsNumbers) {
  std::string small;
  std::string large;
  AppendBigEndian64(small, 0xff);
  AppendBigEndian64(large, 0x0100);

  EXPECT_LT(small, large);
  EXPECT_EQ(ReadBigEndian64(small), 0xffU);
  EXPECT_EQ(ReadBigEndian64(large), 0x100U);
}

TEST(BytesTest, BigEndian32KeepsEveryBit) {
  std::string bytes;
  AppendBigEndian32(bytes, 0x80ff0102U);

  EXPECT_EQ(bytes.size(), 4U);
  EXPECT_EQ(ReadBigEndian32(bytes), 0x80ff0102U);
}

TEST(BytesTest, HexRoundTripsAndRefusesWhatIsNotHex) {
  EXPECT_EQ(HexEncode(std::string_view("\x00\x7f\xff", 3)), "007fff");
  EXPECT_EQ(HexDecode("007fFF"), std::string("\x00\x7f\xff", 3));
  EXPECT_EQ(HexDecode("0"), std::nullopt);
  for (const char beside_digits : std::string_view("/:@G`g\xff")) {
    EXPECT_EQ(HexDecode(std::string{'0', beside_digits}), std::nullopt);
  }
}

TEST(BytesTest, PrintableEscapesControlBytesAndCuts) {
  EXPECT_EQ(Printable("a\nb\\"), "a\\x0ab\\x5c");
  EXPECT_EQ(Printable("abcdef", 3), "abc... (6 bytes)");
}

TEST(BytesTest, Base64WithAndWithoutPadding) {
  EXPECT_EQ(Base64Decode("YW55"), "any");
  EXPECT_EQ(Base64Decode("YQ=="), "a");
  EXPECT_EQ(Base64Decode("YQ"), "a");
  EXPECT_EQ(Base64Decode(""), "");
  EXPECT_FALSE(Base64Decode("!!!"));
}

TEST(BytesTest, Base64MayHaveLineBreaks) {
  EXPECT_EQ(Base64Decode("YW55\nYW55\n"), "anyany");
  EXPECT_EQ(Base64Decode("YW\r\n55YQ=\r\n=\r\n\r\n"), "anya");
}

TEST(BytesTest, IrregularBase64IsRefused) {
  using std::string_view_literals::operator""sv;
  for (const std::string_view text : {"YW55="sv, "YQ==="sv, "YQ="sv, "YQ==Yg=="sv, "YW=jZGVm"sv,
                                      "YWJjZ"sv, "="sv, "YW55\0YW55"sv, "YW5-"sv}) {
    EXPECT_EQ(Base64Decode(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace quorate
