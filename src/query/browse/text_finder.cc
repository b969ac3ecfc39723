#include "query/browse/text_finder.h"

#include <absl/strings/str_join.h>
#include <re2/filtered_re2.h>
#include <re2/re2.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "query/files/decoding.h"

namespace quorate::query {
namespace {

Result<RE2::Options> FinderOptionsFor(std::string_view wanted, bool match_case) {
  constexpr std::size_t kWantedBytesMax = 256;
  if (wanted.size() > kWantedBytesMax || wanted.find_first_of("\r\n") != std::string_view::npos ||
      !IsUtf8(wanted)) {
    return Error(Code::kInvalidArgument,
                 "the text to find must be one line of UTF-8 with at most 256 bytes");
  }
  RE2::Options options(RE2::Quiet);
  options.set_case_sensitive(match_case);
  return options;
}

// These escapes do not respect the ends of lines.
bool HasEscapeBeyondLines(std::string_view pattern) {
  for (std::size_t at = pattern.find('\\'); at != std::string_view::npos && at + 1 < pattern.size();
       at = pattern.find('\\', at + 2)) {
    if (std::string_view("ACz").contains(pattern[at + 1])) {
      return true;
    }
  }
  return false;
}

}  // namespace

Result<TextFinder> TextFinder::For(std::string_view wanted, bool match_case) {
  RE2::Options options = QUORATE_TRY(FinderOptionsFor(wanted, match_case));
  options.set_literal(true);
  auto pattern = std::make_shared<const RE2>(std::string(wanted), options);
  if (!pattern->ok()) {
    return Error(Code::kInternal, "prepare a search: " + pattern->error());
  }
  return TextFinder(std::move(pattern));
}

Result<TextFinder> TextFinder::ForPattern(std::string_view pattern, bool match_case) {
  constexpr int kInstructionsMax = 4000;  // A class such as \pL has more than 1,000.
  constexpr std::int64_t kMemoryBytesMax = 2 << 20;
  RE2::Options options = QUORATE_TRY(FinderOptionsFor(pattern, match_case));
  if (HasEscapeBeyondLines(pattern)) {
    return Error(
        Code::kInvalidArgument,
        R"(a pattern matches within a line, so it cannot have \A, \z or \C; use ^, $ or .)");
  }
  options.set_never_nl(true);
  options.set_never_capture(true);
  options.set_max_mem(kMemoryBytesMax);
  auto compiled = std::make_shared<const RE2>("(?m)" + std::string(pattern), options);
  if (compiled->error_code() == RE2::ErrorPatternTooLarge ||
      compiled->ProgramSize() > kInstructionsMax) {
    return Error(Code::kInvalidArgument, "the pattern is too complex; use smaller repetitions");
  }
  if (!compiled->ok()) {
    // The second attempt words the error without the prefix.
    const RE2 plain(std::string(pattern), options);
    return Error(Code::kInvalidArgument,
                 "the pattern is malformed: " + (plain.ok() ? *compiled : plain).error());
  }
  return TextFinder(std::move(compiled));
}

std::optional<TextFinder> TextFinder::ForPartsOfPattern(std::string_view pattern) {
  // An escape can name a letter whose lower case is in ASCII, such as the sign of Kelvin.
  if (!IsPlainAscii(pattern) || pattern.contains("\\x")) {
    return std::nullopt;
  }
  RE2::Options options(RE2::Quiet);
  re2::FilteredRE2 filter(/*min_atom_len=*/2);
  int id = 0;
  if (filter.Add(std::string(pattern), options, &id) != RE2::NoError) {
    return std::nullopt;
  }
  std::vector<std::string> parts;
  filter.Compile(&parts);
  std::vector<int> without_parts;
  filter.AllPotentials({}, &without_parts);
  if (!without_parts.empty() || !std::ranges::all_of(parts, IsPlainAscii)) {
    return std::nullopt;
  }
  const auto quote = [](std::string* out, const std::string& part) {
    *out += RE2::QuoteMeta(part);
  };
  options.set_case_sensitive(false);
  auto any = std::make_shared<const RE2>(absl::StrJoin(parts, "|", quote), options);
  return any->ok() ? std::optional(TextFinder(std::move(any))) : std::nullopt;
}

std::size_t TextFinder::StepsPerByte() const {
  return static_cast<std::size_t>(std::max(pattern_->ProgramSize(), 1));
}

std::optional<std::string_view> TextFinder::FindIn(std::string_view text) const {
  re2::StringPiece match;
  if (!pattern_->Match({text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED, &match, 1)) {
    return std::nullopt;
  }
  return std::string_view(match.data(), match.size());
}

}  // namespace quorate::query
