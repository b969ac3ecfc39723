#include "query/files/decoding.h"

#include <absl/strings/ascii.h>
#include <uchardet/uchardet.h>

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <numeric>
#include <utility>

#include "base/check.h"
#include "base/utf8.h"
#include "query/files/blob.h"

namespace quorate::query {
namespace {

constexpr std::size_t kLetterBytesMax = 4;

// Files with these labels come from Windows, whose code pages have more letters. Browsers read them in the same way
// (https://encoding.spec.whatwg.org/#names-and-labels). iconv's own Shift_JIS would also turn each backslash into a yen sign.
std::string_view NameForIconv(std::string_view name) {
  static constexpr auto kSupersets = std::to_array<std::pair<std::string_view, std::string_view>>({
      {"euc-kr", "cp949"},
      {"gb2312", "gbk"},
      {"iso-8859-1", "cp1252"},
      {"iso8859-1", "cp1252"},
      {"latin1", "cp1252"},
      {"shift-jis", "cp932"},
      {"shift_jis", "cp932"},
      {"sjis", "cp932"},
  });
  const auto* const found =
      std::ranges::find(kSupersets, name, &decltype(kSupersets)::value_type::first);
  return found == kSupersets.end() ? name : found->second;
}

// Returns the name for an Encoding. Empty: the label is unknown, or the encoding's lines do not end with the byte 10.
std::string UsableEncodingName(std::string_view label) {
  std::string name = absl::AsciiStrToLower(std::string(label));
  if (name == "utf-16" || name == "utf-16le" || name == "utf-16be") {
    return name == "utf-16" ? "utf-16le" : name;
  }
  name = name == "latin-1" ? "latin1" : name;  // Git knows this spelling.
  const bool is_token =
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == std::string::npos;
  const bool is_usable = is_token && name != "utf-8" && name != "utf8" &&
                         Transcode("\n", NameForIconv(name), "UTF-8") == "\n";
  return is_usable ? name : "";
}

// Like Git's test for binary files, it looks only at the beginning.
bool IsUtf16Text(std::string_view content, std::string_view name) {
  constexpr std::size_t kLookedAt = 8000;
  std::string_view start = content.substr(0, kLookedAt);
  std::optional<Transcoder> transcoder = Transcoder::Open(name, "UTF-8");
  std::string text;
  if (transcoder) {
    transcoder->Convert(start, text);
  }
  return transcoder && start.size() < kLetterBytesMax && !text.contains('\0');
}

std::string_view WithoutIncompleteUtf8(std::string_view content) {
  const std::size_t last = content.empty() ? 0 : StartOfLetter(content, content.size() - 1);
  return IsUtf8(content.substr(last)) ? content : content.substr(0, last);
}

std::string AskUchardet(std::string_view sample) {
  const std::unique_ptr<uchardet, void (*)(uchardet_t)> detector(uchardet_new(), uchardet_delete);
  uchardet_handle_data(detector.get(), sample.data(), sample.size());
  uchardet_data_end(detector.get());
  return UsableEncodingName(uchardet_get_charset(detector.get()));
}

// Skips most of the ASCII at the start of a long line.
std::string_view PartBeyondAscii(std::string_view line) {
  constexpr std::ptrdiff_t kKeptBytes = 80;
  const std::ptrdiff_t ascii_bytes =
      std::ranges::find_if(line, [](char c) { return (c & 0x80) != 0; }) - line.begin();
  return line.substr(static_cast<std::size_t>(std::max(ascii_bytes, kKeptBytes) - kKeptBytes));
}

// The library gets only the lines that need it. The English of source code would outweigh them.
Encoding GuessEncoding(std::string_view content) {
  constexpr std::size_t kSampleBytesMax = 8 << 10;
  std::string sample;
  std::size_t utf8_lines = 0;
  std::size_t other_lines = 0;
  while (!content.empty() && sample.size() < kSampleBytesMax) {
    const std::string_view line = TakeLine(content);
    if (IsUtf8(line)) {
      utf8_lines += IsPlainAscii(line) ? 0 : 1;
    } else {
      other_lines += 1;
      sample.append(PartBeyondAscii(WithoutByteOrderMark(line)).substr(0, kSampleBytesMax))
          .append("\n");
    }
  }
  Encoding guess{.name = AskUchardet(sample), .is_guessed = true};
  if (guess.name.empty() || guess.is_utf16()) {
    guess.name = "ascii";
  }
  // A few short lines of GBK, for example, are valid UTF-8 by chance.
  guess.keeps_utf8_lines = utf8_lines >= other_lines || guess.name == "ascii";
  return guess;
}

Transcoder TranscoderOf(const Encoding& encoding) {
  std::optional<Transcoder> transcoder = Transcoder::Open(NameForIconv(encoding.name), "UTF-8");
  // Loading a module of iconv again can fail, for example without a free file descriptor.
  transcoder = transcoder ? std::move(transcoder) : Transcoder::Open("ASCII", "UTF-8");
  QUORATE_CHECK(transcoder.has_value());
  return *std::move(transcoder);
}

}  // namespace

bool IsUtf8(std::string_view bytes) {
  constexpr std::ptrdiff_t kAsciiRun = 16;  // The compiler tests so many bytes at once.
  const auto is_ascii_run = [](const char* at) {
    return (std::accumulate(at, at + kAsciiRun, char{0}, std::bit_or<char>()) & 0x80) == 0;
  };
  const char* const end = bytes.data() + bytes.size();
  for (const char* at = bytes.data(); at != end;) {
    if (end - at >= kAsciiRun && is_ascii_run(at)) {
      at += kAsciiRun;
    } else if ((*at & 0x80) == 0) {
      ++at;
    } else if (std::string_view rest(at, end); TakeCodePoint(rest)) {
      at = end - rest.size();
    } else {
      return false;
    }
  }
  return true;
}

// ISO-2022-JP has only bytes of ASCII, and switches between alphabets with ESC $.
bool IsPlainUtf8(std::string_view content) {
  return !LooksBinary(content) && IsUtf8(content) && !content.contains("\x1B$");
}

bool IsPlainAscii(std::string_view lines) {
  const auto is_plain = [](char c) { return c != '\0' && c != '\x1B' && (c & 0x80) == 0; };
  return std::ranges::all_of(lines, is_plain);
}

std::optional<Encoding> FindEncoding(std::string_view content, std::string_view declared,
                                     bool is_cut) {
  const std::string_view whole_letters = is_cut ? WithoutIncompleteUtf8(content) : content;
  if (IsPlainUtf8(whole_letters)) {
    return Encoding();
  }
  const bool is_marked = content.starts_with("\xFF\xFE") || content.starts_with("\xFE\xFF");
  Encoding named{.name = !is_marked                  ? UsableEncodingName(declared)
                         : content.front() == '\xFF' ? "utf-16le"
                                                     : "utf-16be"};
  const bool has_nul = LooksBinary(content);
  if (named.is_utf16() && (is_marked || has_nul) && IsUtf16Text(content, named.name)) {
    return named;
  }
  if (has_nul) {
    return std::nullopt;
  }
  if (IsUtf8(whole_letters)) {
    return named.name.contains("2022") ? named : Encoding();
  }
  const bool has_utf8_mark = WithoutByteOrderMark(content).size() < content.size();
  if (!named.name.empty() && !named.is_utf16() && !has_utf8_mark) {
    return named;
  }
  Encoding guess = GuessEncoding(content);
  guess.keeps_utf8_lines = guess.keeps_utf8_lines || has_utf8_mark;
  return guess;
}

Decoder::Decoder(const Encoding& encoding)
    : transcoder_(TranscoderOf(encoding)),
      unit_bytes_(encoding.is_utf16() ? 2 : 1),
      keeps_utf8_lines_(encoding.keeps_utf8_lines) {
}

std::string Decoder::Decode(std::string_view bytes, bool is_cut) {
  std::string text;
  if (unit_bytes_ > 1) {
    Append(bytes, is_cut, text);
    return text;
  }
  while (!bytes.empty()) {
    const bool has_end = bytes.contains('\n');
    const std::string_view line = TakeLine(bytes);
    const bool ends_early = is_cut && !has_end;
    const auto start = std::ssize(text);
    if (const std::string_view kept = ends_early ? WithoutIncompleteUtf8(line) : line;
        line.empty() || (keeps_utf8_lines_ && IsUtf8(kept))) {
      text += kept;
    } else {
      const std::string_view rest = WithoutByteOrderMark(line);
      text += line.substr(0, line.size() - rest.size());
      Append(rest, ends_early, text);
    }
    // UTF-7 and a few other encodings have further spellings of LF. The lines must remain those of Git.
    std::replace(text.begin() + start, text.end(), '\n', ' ');
    text += has_end ? "\n" : "";
  }
  return text;
}

void Decoder::Append(std::string_view bytes, bool is_cut, std::string& text) {
  while (true) {
    transcoder_.Convert(bytes, text);
    if (bytes.empty() || (is_cut && bytes.size() < kLetterBytesMax)) {
      return;
    }
    text += "\xEF\xBF\xBD";
    bytes.remove_prefix(std::min(unit_bytes_, bytes.size()));
  }
}

std::string_view WithoutByteOrderMark(std::string_view text) {
  constexpr std::string_view kMark = "\xEF\xBB\xBF";
  return text.substr(text.starts_with(kMark) ? kMark.size() : 0);
}

std::optional<DecodedText> DecodeText(std::string_view content, std::string_view declared,
                                      bool is_cut) {
  std::optional<Encoding> encoding = FindEncoding(content, declared, is_cut);
  if (!encoding) {
    return std::nullopt;
  }
  const bool is_utf8 = encoding->name == "utf-8";
  std::string text = is_utf8 ? std::string(is_cut ? WithoutIncompleteUtf8(content) : content)
                             : Decoder(*encoding).Decode(content, is_cut);
  const std::size_t mark_bytes = text.size() - WithoutByteOrderMark(text).size();
  text.erase(0, mark_bytes);
  encoding->name += is_utf8 && mark_bytes > 0 ? "-bom" : "";
  return DecodedText{std::move(text), *std::move(encoding)};
}

std::string DecodeName(std::string_view name) {
  return IsUtf8(name) ? std::string(name) : Decoder(GuessEncoding(name)).Decode(name);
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
