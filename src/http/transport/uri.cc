#include "http/transport/uri.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <charconv>

#include "base/percent.h"

namespace quorate::http {

bool EqualsIgnoringCase(std::string_view left, std::string_view right) {
  return std::ranges::equal(left, right, {}, absl::ascii_tolower, absl::ascii_tolower);
}

std::optional<std::string_view> OriginForm(std::string_view target) {
  if (target.starts_with('/')) {
    return target;
  }
  const std::size_t colon = std::min(target.find("://"), target.size());
  const std::string_view scheme = target.substr(0, colon);
  if (!EqualsIgnoringCase(scheme, "http") && !EqualsIgnoringCase(scheme, "https")) {
    return std::nullopt;
  }
  target.remove_prefix(std::min(colon + 3, target.size()));
  const std::size_t authority = std::min(target.find_first_of("/?"), target.size());
  if (authority == 0) {
    return std::nullopt;
  }
  target.remove_prefix(authority);
  return target.starts_with('/') ? target
                                 : "/";  // No resource of this server has a query without a path.
}

std::optional<std::string> FindQueryValue(std::string_view query, std::string_view name) {
  while (!query.empty()) {
    const std::string_view pair = query.substr(0, query.find('&'));
    query.remove_prefix(pair.size() == query.size() ? pair.size() : pair.size() + 1);
    if (pair.starts_with(name) && pair.substr(name.size()).starts_with('=')) {
      return PercentDecode(pair.substr(name.size() + 1));
    }
  }
  return std::nullopt;
}

std::optional<std::string> FindFormValue(std::string_view query, std::string_view name) {
  std::string spaced(query);
  std::ranges::replace(spaced, '+', ' ');
  return FindQueryValue(spaced, name);
}

std::optional<std::uint64_t> ParseNumber(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), number);
  return failed == std::errc() && end == text.data() + text.size() ? std::optional(number)
                                                                   : std::nullopt;
}

std::string MediaType(std::string_view content_type) {
  content_type = content_type.substr(0, content_type.find(';'));
  while (content_type.ends_with(' ') || content_type.ends_with('\t')) {
    content_type.remove_suffix(1);
  }
  return absl::AsciiStrToLower(std::string(content_type));
}

namespace {

// Whether a list such as "a, b;q=0.5" has `name` with a weight above zero.
bool ListsWithWeight(std::string_view list, std::string_view name) {
  while (!list.empty()) {
    const std::string_view item(list.begin(), std::ranges::find(list, ','));
    if (MediaType(item.substr(std::min(item.find_first_not_of(" \t"), item.size()))) == name) {
      const std::size_t weight = std::min(item.find("q="), item.find("Q="));
      return weight == std::string_view::npos ||
             item.find_first_of("123456789", weight) != std::string_view::npos;
    }
    list.remove_prefix(std::min(item.size() + 1, list.size()));
  }
  return false;
}

}  // namespace

bool AcceptsGzip(std::string_view codings) {
  return ListsWithWeight(codings, "gzip");
}

bool WantsJsonDocument(std::string_view accept) {
  return ListsWithWeight(accept, "application/json") &&
         !ListsWithWeight(accept, "application/x-ndjson") &&
         !ListsWithWeight(accept, "application/*") && !ListsWithWeight(accept, "*/*");
}

}  // namespace quorate::http
