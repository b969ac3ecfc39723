#include "http/lfs/byte_range.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "http/transport/uri.h"

namespace quorate::http {

std::optional<ByteRange> ParseByteRange(std::string_view header, std::uint64_t file_size) {
  constexpr std::string_view kUnit = "bytes=";
  const std::size_t dash = header.find('-');
  if (!EqualsIgnoringCase(header.substr(0, kUnit.size()), kUnit) ||
      dash == std::string_view::npos) {
    return std::nullopt;
  }
  const std::string_view before = header.substr(kUnit.size(), dash - kUnit.size());
  const std::string_view after = header.substr(dash + 1);
  const std::optional<std::uint64_t> first = ParseNumber(before);
  const std::optional<std::uint64_t> last = ParseNumber(after);
  if (before.empty() && last) {  // The last so many bytes.
    return ByteRange{.begin = file_size - std::min(*last, file_size), .end = file_size};
  }
  if (!first || (!after.empty() && (!last || *last < *first))) {
    return std::nullopt;
  }
  return ByteRange{.begin = std::min(*first, file_size),
                   .end = last && *last < file_size ? *last + 1 : file_size};
}

std::optional<ByteRange> RequestedRange(const RequestHead& head, std::string_view entity_tag,
                                        std::uint64_t file_size) {
  const std::string_view condition = head.Find("if-range");
  return condition.empty() || condition == entity_tag
             ? ParseByteRange(head.Find("range"), file_size)
             : std::nullopt;
}

// No tag contains a quote, so a search finds only whole ones. A weak one never matches.
bool FailsIfMatch(const RequestHead& head, std::string_view entity_tag) {
  const std::string tags = head.FindList("if-match");
  for (std::size_t at = tags.find(entity_tag); at != std::string::npos;
       at = tags.find(entity_tag, at + 1)) {
    if (!std::string_view(tags).substr(0, at).ends_with("W/")) {
      return false;
    }
  }
  return !tags.empty() && tags != "*";
}

std::string ContentRange(ByteRange range, std::uint64_t file_size) {
  return range.begin == range.end
             ? fmt::format("bytes */{}", file_size)
             : fmt::format("bytes {}-{}/{}", range.begin, range.end - 1, file_size);
}

}  // namespace quorate::http
