#include "query/files/decoding.h"

#include <gtest/gtest.h>

#include <set>

namespace quorate::query {
namespace {

using namespace std::string_view_literals;

std::string Decoded(std::string_view content, bool is_cut = false) {
  const DecodedText decoded = DecodeText(content, is_cut).value_or(DecodedText{"", "binary"});
  return std::string(decoded.encoding) + ":" + decoded.text;
}

TEST(DecodingTest, KnowsEachEncodingAndKeepsLineEnds) {
  EXPECT_EQ(Decoded(""), "utf-8:");
  EXPECT_EQ(Decoded("\xEF\xBB\xBFä\r\n"), "utf-8-bom:ä\r\n");
  EXPECT_EQ(Decoded("\xFF\xFE\xE4\0\n\0"sv), "utf-16le:ä\n");
  EXPECT_EQ(Decoded("\xFE\xFF\0\xE4"sv), "utf-16be:ä");
  EXPECT_EQ(Decoded("ä\n\xE4\x80\r\n\n"), "windows-1252:ä\nä€\r\n\n");
  EXPECT_EQ(Decoded("\xE4"), "windows-1252:ä");
}

TEST(DecodingTest, OtherFilesWithNulAreBinary) {
  EXPECT_EQ(Decoded("x\0"sv), "binary:");
  EXPECT_EQ(Decoded("\xFF\xFE\0\0x\0\0\0"sv), "binary:");
  EXPECT_EQ(Decoded("\xFF\xFE\0\xD8x\0"sv), "binary:");
}

TEST(DecodingTest, NoTwoBytesGiveTheSameLetter) {
  std::set<std::string> letters;
  for (int byte = 0; byte < 256; ++byte) {
    const std::string letter = DecodeLine(std::string(1, static_cast<char>(byte)));
    EXPECT_TRUE(IsUtf8(letter) && letters.insert(letter).second) << byte;
  }
}

TEST(DecodingTest, ACutWithinALetterKeepsTheEncoding) {
  for (std::size_t more = 0; more < 4; ++more) {
    EXPECT_EQ(Decoded("ä😀"sv.substr(0, 2 + more), true), "utf-8:ä");
    EXPECT_EQ(Decoded("\xFF\xFEx\0\x3D\xD8\0\xDE"sv.substr(0, 4 + more), true), "utf-16le:x");
  }
}

}  // namespace
}  // namespace quorate::query
