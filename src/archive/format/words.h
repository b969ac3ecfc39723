// The text of an archive's files: lines of words, and a digest at the end. docs/formats/archive.md.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "base/text.h"

namespace quorate::archive {

// These functions encode any bytes as one word of visible ASCII, and decode it. An empty text
// becomes "-".
std::string Word(std::string_view text);
void AppendWord(std::string& line, std::string_view text);
std::optional<std::string> TextOfWord(std::string_view word);

// Splits at each single separator.
std::vector<std::string_view> WordsOf(std::string_view line, char separator = ' ');

// Seal() appends a line with the digest of `text`. Unseal() removes that line, and fails with
// kCorruption if the digest is wrong.
std::string Seal(std::string text);
Result<std::string_view> Unseal(std::string_view bytes);

// Returns the first half of a file's SHA-256, in hexadecimal. It identifies the file in its own
// name and in the file that follows it.
std::string DigestOfFile(std::string_view bytes);

// Sealer computes Seal() and DigestOfFile() for a text that arrives in pieces. An object serves one
// text.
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

// A link to the preceding file.
struct Predecessor {
  // The name of that file in the same folder, or empty if there is none.
  std::string name{};
  std::string digest{};
};

}  // namespace quorate::archive
