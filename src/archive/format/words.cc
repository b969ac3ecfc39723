#include "archive/format/words.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/digest.h"
#include "base/percent.h"

namespace quorate::archive {
namespace {

constexpr std::string_view kSeal = "end ";

Error Changed() {
  return Error(Code::kCorruption, "its bytes have changed");
}

}  // namespace

std::string Word(std::string_view text) {
  if (text.empty()) {
    return "-";
  }
  std::string word;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    // A lone "-" stands for nothing.
    if (byte <= ' ' || byte >= 0x7f || c == '%' || (c == '-' && text.size() == 1)) {
      word += fmt::format("%{:02x}", byte);
    } else {
      word += c;
    }
  }
  return word;
}

std::optional<std::string> TextOfWord(std::string_view word) {
  return PercentDecode(word == "-" ? "" : word);
}

std::vector<std::string_view> WordsOf(std::string_view line, char separator) {
  std::vector<std::string_view> words;
  for (;;) {
    const std::size_t space = line.find(separator);
    words.push_back(line.substr(0, space));
    if (space == std::string_view::npos) {
      return words;
    }
    line.remove_prefix(space + 1);
  }
}

std::string Seal(std::string text) {
  const std::string digest = Sha256(text).ToHex();
  text += fmt::format("{}{}\n", kSeal, digest);
  return text;
}

Result<std::string_view> Unseal(std::string_view bytes) {
  constexpr std::size_t kSealBytes = kSeal.size() + 64 + 1;
  if (bytes.size() < kSealBytes) {
    return Changed();
  }
  const std::string_view text = bytes.substr(0, bytes.size() - kSealBytes);
  return bytes.substr(text.size()) == fmt::format("{}{}\n", kSeal, Sha256(text).ToHex())
             ? Result<std::string_view>(text)
             : Changed();
}

std::string_view TakeLine(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line;
}

std::string DigestOfFile(std::string_view bytes) {
  constexpr std::size_t kDigits = 32;
  return Sha256(bytes).ToHex().substr(0, kDigits);
}

}  // namespace quorate::archive
