#include "query/files/decoding.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/to_utf8.h"
#include "base/utf8.h"
#include "query/files/blob.h"

namespace quorate::query {
namespace {

// Windows-1252 leaves five bytes out. They keep their numbers, so that no two bytes give the same letter.
std::array<std::string, 256> MakeWindows1252Letters() {
  std::array<std::string, 256> letters;
  for (std::size_t i = 0; i < letters.size(); ++i) {
    const std::string byte(1, static_cast<char>(i));
    const std::string letter = ToUtf8(byte, "WINDOWS-1252");
    letters.at(i) = letter != byte ? letter : ToUtf8(byte, "ISO-8859-1");
  }
  return letters;
}

// REQUIRES: `content` is not empty.
std::string_view WithoutIncompleteLetter(std::string_view content) {
  if (const std::string_view utf16 = Utf16EncodingOf(content); !utf16.empty()) {
    content.remove_suffix(content.size() % 2);
    const char high = content[content.size() - (utf16 == "utf-16le" ? 1 : 2)];
    const bool begins_pair = (high & 0xFC) == 0xD8;
    return content.substr(0, content.size() - (begins_pair ? 2 : 0));
  }
  const std::size_t last = StartOfLetter(content, content.size() - 1);
  return IsUtf8(content.substr(last)) ? content : content.substr(0, last);
}

}  // namespace

bool IsUtf8(std::string_view bytes) {
  const char* const end = bytes.data() + bytes.size();
  for (const char* at = bytes.data(); at != end;) {
    if ((*at & 0x80) == 0) {
      ++at;
    } else if (std::string_view rest(at, end); TakeCodePoint(rest)) {
      at = end - rest.size();
    } else {
      return false;
    }
  }
  return true;
}

std::string DecodeLine(std::string_view line) {
  if (IsUtf8(line)) {
    return std::string(line);
  }
  static const std::array<std::string, 256> letters = MakeWindows1252Letters();
  std::string text;
  for (const char byte : line) {
    text += letters.at(static_cast<unsigned char>(byte));
  }
  return text;
}

std::string_view Utf16EncodingOf(std::string_view content) {
  return content.starts_with("\xFF\xFE")   ? "utf-16le"
         : content.starts_with("\xFE\xFF") ? "utf-16be"
                                           : "";
}

std::optional<std::string> DecodeUtf16(std::string_view content) {
  const std::string_view encoding = Utf16EncodingOf(content);
  if (encoding.empty()) {
    return std::nullopt;
  }
  std::string text = ToUtf8(content, encoding);
  return text == content || LooksBinary(text) ? std::nullopt : std::optional(std::move(text));
}

std::string_view WithoutByteOrderMark(std::string_view text) {
  constexpr std::string_view kMark = "\xEF\xBB\xBF";
  return text.substr(text.starts_with(kMark) ? kMark.size() : 0);
}

std::optional<DecodedText> DecodeText(std::string_view content, bool is_cut) {
  content = is_cut && !content.empty() ? WithoutIncompleteLetter(content) : content;
  if (const std::optional<std::string> text = DecodeUtf16(content)) {
    return DecodedText{std::string(WithoutByteOrderMark(*text)), Utf16EncodingOf(content)};
  }
  if (LooksBinary(content)) {
    return std::nullopt;
  }
  std::string_view rest = WithoutByteOrderMark(content);
  if (IsUtf8(rest)) {
    return DecodedText{std::string(rest), rest.size() < content.size() ? "utf-8-bom" : "utf-8"};
  }
  DecodedText decoded{"", "windows-1252"};
  while (!rest.empty()) {
    decoded.text += DecodeLine(TakeLine(rest));
    decoded.text += !rest.empty() || content.ends_with('\n') ? "\n" : "";
  }
  return decoded;
}

std::size_t StartOfLetter(std::string_view text, std::size_t position) {
  if (position >= text.size()) {
    return text.size();
  }
  const std::size_t first = position - std::min<std::size_t>(position, 3);
  while (position > first && (text[position] & 0xC0) == 0x80) {
    position -= 1;
  }
  return position;
}

}  // namespace quorate::query
