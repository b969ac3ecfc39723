#include "query/files/decoding.h"

#include <gtest/gtest.h>

namespace quorate::query {
namespace {

using namespace std::string_view_literals;

// A "?" follows the name of a guess.
std::string Decoded(std::string_view content, std::string_view declared = "", bool is_cut = false) {
  const DecodedText decoded =
      DecodeText(content, declared, is_cut).value_or(DecodedText{"", {"binary"}});
  return decoded.encoding.name + (decoded.encoding.is_guessed ? "?:" : ":") + decoded.text;
}

std::string SavedAs(std::string_view encoding, std::string_view text) {
  return Transcode(text, "UTF-8", encoding).value();
}

TEST(DecodingTest, KnowsUnicodeAndKeepsLineEnds) {
  EXPECT_EQ(Decoded(""), "utf-8:");
  EXPECT_EQ(Decoded("\xEF\xBB\xBFä\r\n"), "utf-8-bom:ä\r\n");
  EXPECT_EQ(Decoded("\xFF\xFE\xE4\0\n\0"sv), "utf-16le:ä\n");
  EXPECT_EQ(Decoded("\xFE\xFF\0\xE4"sv), "utf-16be:ä");
}

TEST(DecodingTest, FollowsTheDeclaration) {
  EXPECT_EQ(Decoded(SavedAs("CP1251", "Да\r\n"), "Windows-1251"), "windows-1251:Да\r\n");
  EXPECT_EQ(Decoded(SavedAs("GBK", "目录\n客户\n"), "GBK"), "gbk:目录\n客户\n");
  EXPECT_EQ(Decoded(SavedAs("ISO-2022-JP", "顧客\n"), "ISO-2022-JP"), "iso-2022-jp:顧客\n");
  EXPECT_EQ(Decoded("\0\xE4"sv, "UTF-16BE"), "utf-16be:ä");
  EXPECT_EQ(Decoded("a\xFF\n", "Shift_JIS"), "shift_jis:a\uFFFD\n");
}

TEST(DecodingTest, ALabelIncludesTheLettersOfWindows) {
  EXPECT_EQ(Decoded(SavedAs("CP932", "①表\\n~"), "Shift_JIS"), "shift_jis:①表\\n~");
  EXPECT_EQ(Decoded("\x80", "latin-1"), "latin1:€");
}

TEST(DecodingTest, UnicodeWinsOverTheDeclaration) {
  EXPECT_EQ(Decoded("Да", "windows-1251"), "utf-8:Да");
  EXPECT_EQ(Decoded("Да", "UTF-16LE"), "utf-8:Да");
  EXPECT_EQ(Decoded("\xFF\xFE\xE4\0"sv, "windows-1251"), "utf-16le:ä");
}

TEST(DecodingTest, GuessesWithoutAUsableDeclaration) {
  const std::string text = "int count;  // Список клиентов и их заказов\n";
  for (const char* const declared : {"", "none", "UTF-8", "UTF-16", "IBM037", "cp1252\r"}) {
    EXPECT_EQ(Decoded(SavedAs("CP1251", text), declared), "windows-1251?:" + text) << declared;
  }
}

TEST(DecodingTest, AGuessSeesTheEndOfALongLine) {
  const std::string text = std::string(20'000, ' ') + "Список клиентов и их заказов";
  EXPECT_EQ(Decoded(SavedAs("CP1251", text)), "windows-1251?:" + text);
}

TEST(DecodingTest, OnlyAFileThatIsMostlyUtf8KeepsSuchLines) {
  EXPECT_EQ(Decoded("ä\n\xE4\x80\r\n\n"), "windows-1252?:ä\nä€\r\n\n");
  // In GBK the last line is valid UTF-8.
  const std::string text = "// 显示所有客户的列表\n// 并按名称排序，然后返回结果\n// 目录\n";
  EXPECT_EQ(Decoded(SavedAs("GBK", text)), "gb18030?:" + text);
}

TEST(DecodingTest, OnlyTheByte10EndsALine) {
  EXPECT_EQ(Decoded("x+AAo-y\n\xFF", "UTF-7"), "utf-7:x y\n\uFFFD");
  EXPECT_EQ(Decoded("x\x8Ay\n\n", "ISIRI-3342"), "isiri-3342:x y\n\n");
}

TEST(DecodingTest, OtherFilesWithNulAreBinary) {
  EXPECT_EQ(Decoded("x\0"sv), "binary:");
  EXPECT_EQ(Decoded("x\0"sv, "GBK"), "binary:");
  EXPECT_EQ(Decoded("x\0\0\0"sv, "UTF-16LE"), "binary:");
  EXPECT_EQ(Decoded("\xFF\xFE\0\0x\0\0\0"sv), "binary:");
  EXPECT_EQ(Decoded("\xFF\xFE\0\xD8x\0"sv), "binary:");
}

TEST(DecodingTest, ACutWithinALetterKeepsTheEncoding) {
  for (std::size_t more = 0; more < 4; ++more) {
    EXPECT_EQ(Decoded("ä😀"sv.substr(0, 2 + more), "", true), "utf-8:ä");
    EXPECT_EQ(Decoded("\xFF\xFEx\0\x3D\xD8\0\xDE"sv.substr(0, 4 + more), "", true), "utf-16le:x");
  }
  EXPECT_EQ(Decoded(SavedAs("GBK", "客户").substr(0, 3), "GBK", true), "gbk:客");
}

}  // namespace
}  // namespace quorate::query
