// Decodes the text of files for people, in the same way for all views (docs/openapi.yaml).
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/to_utf8.h"

namespace quorate::query {

// The conversion of a text needs so many times its size.
inline constexpr std::size_t kDecodingMemoryFactor = 8;

bool IsUtf8(std::string_view bytes);
// Whether the file is read as UTF-8, whatever is declared for it.
bool IsPlainUtf8(std::string_view content);
// Whether these lines read the same in all encodings except UTF-16.
bool IsPlainAscii(std::string_view lines);

struct Encoding {
  std::string name = "utf-8";  // In lower case. Safe in an HTTP header.
  bool is_guessed = false;
  bool keeps_utf8_lines = false;  // The file is mixed, and `name` applies only to its other lines.

  bool is_utf16() const { return name == "utf-16le" || name == "utf-16be"; }
};

// `declared` may be empty or unknown. `is_cut`: more bytes follow, so the last letter may be incomplete.
// Nothing: the file is binary. A guess takes up to some milliseconds.
std::optional<Encoding> FindEncoding(std::string_view content, std::string_view declared,
                                     bool is_cut = false);

// Converts a file, or some of its lines, to UTF-8. Bytes that the encoding lacks become U+FFFD.
class Decoder {
 public:
  // REQUIRES: `encoding` is the default or comes from FindEncoding().
  explicit Decoder(const Encoding& encoding);

  // Keeps line ends and a byte order mark. `is_cut`: drops an incomplete last letter.
  std::string Decode(std::string_view bytes, bool is_cut = false);

 private:
  void Append(std::string_view bytes, bool is_cut, std::string& text);

  Transcoder transcoder_;
  std::size_t unit_bytes_;
  bool keeps_utf8_lines_;
};

std::string_view WithoutByteOrderMark(std::string_view text);

struct DecodedText {
  std::string text;   // UTF-8 without a byte order mark. Line ends are unchanged.
  Encoding encoding;  // With the name "utf-8-bom" if the file is UTF-8 with a mark.
};
// The arguments are those of FindEncoding(). Nothing: the file is binary.
std::optional<DecodedText> DecodeText(std::string_view content, std::string_view declared,
                                      bool is_cut = false);

// Decodes a path or a fragment of a link, for which nothing is declared.
std::string DecodeName(std::string_view name);

// The position in UTF-8 at which the letter with the byte at `position` begins, or the end.
std::size_t StartOfLetter(std::string_view text, std::size_t position);

}  // namespace quorate::query
