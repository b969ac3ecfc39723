#include "query/browse/text_finder.h"

#include <re2/re2.h>

#include <cstddef>
#include <string>

#include "query/files/decoding.h"

namespace quorate::query {

Result<TextFinder> TextFinder::For(std::string_view wanted, bool match_case) {
  constexpr std::size_t kWantedBytesMax = 256;
  if (wanted.size() > kWantedBytesMax || wanted.find_first_of("\r\n") != std::string_view::npos ||
      !IsUtf8(wanted)) {
    return Error(Code::kInvalidArgument,
                 "the text to find must be one line of UTF-8 with at most 256 bytes");
  }
  RE2::Options options(RE2::Quiet);
  options.set_literal(true);
  options.set_case_sensitive(match_case);
  auto pattern = std::make_shared<const RE2>(std::string(wanted), options);
  if (!pattern->ok()) {
    return Error(Code::kInternal, "prepare a search: " + pattern->error());
  }
  return TextFinder(std::move(pattern));
}

std::optional<std::string_view> TextFinder::FindIn(std::string_view text) const {
  re2::StringPiece match;
  if (!pattern_->Match({text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED, &match, 1)) {
    return std::nullopt;
  }
  return std::string_view(match.data(), match.size());
}

}  // namespace quorate::query
