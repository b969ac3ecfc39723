// Decodes the text of files for people, in the same way for all views (docs/operating/browsing.md#text).
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::query {

// The conversion of a text needs so many times its size.
inline constexpr std::size_t kDecodingMemoryFactor = 8;

bool IsUtf8(std::string_view bytes);

// A line that is not UTF-8 is read as Windows-1252. Other lines have no say, so a diff shows it like the whole file.
std::string DecodeLine(std::string_view line);

// "utf-16le" or "utf-16be" by the byte order mark, or empty.
std::string_view Utf16EncodingOf(std::string_view content);
// Keeps the mark. Nothing: `content` has no mark, is malformed, or has the character NUL.
std::optional<std::string> DecodeUtf16(std::string_view content);

std::string_view WithoutByteOrderMark(std::string_view text);

struct DecodedText {
  std::string text;           // UTF-8 without a byte order mark. Line ends are unchanged.
  std::string_view encoding;  // Static. "windows-1252" if any line is.
};
// Nothing: the file is binary. `is_cut`: more bytes follow, so the last letter may be incomplete.
std::optional<DecodedText> DecodeText(std::string_view content, bool is_cut = false);

// The position in UTF-8 at which the letter with the byte at `position` begins, or the end.
std::size_t StartOfLetter(std::string_view text, std::size_t position);

}  // namespace quorate::query
