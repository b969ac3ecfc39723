#include "git/config/config_value.h"

#include <strings.h>

#include <algorithm>
#include <cerrno>
#include <cinttypes>
#include <limits>
#include <string_view>

namespace quorate::git {
namespace {

// What a unit multiplies by; 0: it is none.
std::int64_t FactorOf(std::string_view unit) {
  if (unit.empty()) {
    return 1;
  }
  if (unit.size() > 1) {
    return 0;
  }
  switch (unit.front()) {
    case 'k':
    case 'K':
      return 1LL << 10;
    case 'm':
    case 'M':
      return 1LL << 20;
    case 'g':
    case 'G':
      return 1LL << 30;
    default:
      return 0;
  }
}

}  // namespace

bool IsAnyOf(const std::string& value, std::initializer_list<const char*> words) {
  return std::ranges::any_of(
      words, [&value](const char* word) { return strcasecmp(value.c_str(), word) == 0; });
}

std::optional<bool> ParseConfigBool(const std::string& value) {
  if (IsAnyOf(value, {"true", "yes", "on"})) {
    return true;
  }
  if (value.empty() || IsAnyOf(value, {"false", "no", "off"})) {
    return false;
  }
  const std::optional<std::int64_t> number = ParseConfigInteger(value);
  if (!number || *number < std::numeric_limits<std::int32_t>::min() ||
      *number > std::numeric_limits<std::int32_t>::max()) {
    return std::nullopt;
  }
  return *number != 0;
}

std::optional<std::int64_t> ParseConfigInteger(const std::string& value) {
  char* end = nullptr;
  errno = 0;
  const std::intmax_t number = std::strtoimax(value.c_str(), &end, 0);
  if (errno != 0 || end == value.c_str()) {
    return std::nullopt;
  }
  const std::int64_t factor =
      FactorOf(std::string_view(value).substr(static_cast<std::size_t>(end - value.c_str())));
  if (factor == 0 || number > std::numeric_limits<std::int64_t>::max() / factor ||
      number < std::numeric_limits<std::int64_t>::min() / factor) {
    return std::nullopt;
  }
  return number * factor;
}

}  // namespace quorate::git
