#include "archive/format/words.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/digest.h"
#include "base/percent.h"

namespace quorate::archive {
namespace {

constexpr std::size_t kDigitsOfFileDigest = 32;

std::string SealLineOf(const Sha256Digest& digest) {
  return fmt::format("end {}\n", digest.ToHex());
}

Error Changed() {
  return Error(Code::kCorruption, "its bytes have changed");
}

}  // namespace

std::string Word(std::string_view text) {
  std::string word;
  AppendWord(word, text);
  return word;
}

void AppendWord(std::string& line, std::string_view text) {
  constexpr std::string_view kHexDigits = "0123456789abcdef";
  // A lone "-" stands for nothing.
  if (text.empty() || text == "-") {
    line += text.empty() ? "-" : "%2d";
    return;
  }
  std::size_t copied = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    if (byte <= ' ' || byte >= 0x7f || byte == '%') {
      line += text.substr(copied, i - copied);
      line += {'%', kHexDigits[byte / 16], kHexDigits[byte % 16]};
      copied = i + 1;
    }
  }
  line += text.substr(copied);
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
  text += SealLineOf(Sha256(text));
  return text;
}

Result<std::string_view> Unseal(std::string_view bytes) {
  if (bytes.size() < Sealer::kLineBytes) {
    return Changed();
  }
  const std::string_view text = bytes.substr(0, bytes.size() - Sealer::kLineBytes);
  return bytes.substr(text.size()) == SealLineOf(Sha256(text)) ? Result<std::string_view>(text)
                                                               : Changed();
}

std::string DigestOfFile(std::string_view bytes) {
  return Sha256(bytes).ToHex().substr(0, kDigitsOfFileDigest);
}

void Sealer::Add(std::string_view piece) {
  text_.Update(piece);
  file_.Update(piece);
}

Sealer::End Sealer::Finish() {
  std::string line = SealLineOf(text_.Finish());
  file_.Update(line);
  return {.line = std::move(line),
          .digest_of_file = file_.Finish().ToHex().substr(0, kDigitsOfFileDigest)};
}

}  // namespace quorate::archive
