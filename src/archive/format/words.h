// The text of an archive's files: lines of words, and a digest at the end. docs/formats/archive.md.
#pragma once

#include <charconv>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/result.h"

namespace quorate::archive {

// Any bytes as one word of visible ASCII, and back. An empty text is "-".
std::string Word(std::string_view text);
void AppendWord(std::string& line, std::string_view text);
std::optional<std::string> TextOfWord(std::string_view word);

// Splits at each single separator.
std::vector<std::string_view> WordsOf(std::string_view line, char separator = ' ');
// Takes the first line off `text`.
std::string_view TakeLine(std::string_view& text);

template <class Number>
std::optional<Number> ParseNumber(std::string_view text, int base = 10) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number)
                                                                  : std::nullopt;
}

// Adds a last line with the digest of `text`, or takes it off. kCorruption: it is wrong.
std::string Seal(std::string text);
Result<std::string_view> Unseal(std::string_view bytes);

// What stands for a file in its own name and in the file that follows it: half of its SHA-256, in hexadecimal.
std::string DigestOfFile(std::string_view bytes);

// Seal() and DigestOfFile() for a text that comes in pieces. One use.
class Sealer {
 public:
  static constexpr std::size_t kLineBytes = 69;
  struct End {
    std::string line;
    std::string digest_of_file;
  };

  void Add(std::string_view piece);
  End Finish();

 private:
  Sha256Hasher text_;
  Sha256Hasher file_;
};

// The file before another one.
struct Predecessor {
  std::string name{};  // In the same folder. Empty: there is none.
  std::string digest{};
};

}  // namespace quorate::archive
