#include "gitlab/names.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "access/access_table.h"
#include "base/bytes.h"
#include "base/utf8.h"
#include "git/repository_name.h"
#include "query/files/tree.h"

namespace quorate::gitlab {
namespace {

constexpr std::string_view kSuffix = ".git";

void AppendEscaped(std::string& name, std::string_view bytes) {
  for (const char byte : bytes) {
    name += fmt::format("={:02X}", static_cast<unsigned char>(byte));
  }
}

void AppendComponent(std::string& name, std::string_view component) {
  const bool has_suffix = absl::EndsWithIgnoreCase(std::string(component), std::string(kSuffix));
  const bool is_dots = component == "." || component == "..";
  for (std::string_view rest = component; !rest.empty();) {
    const std::string_view from = rest;
    const std::optional<char32_t> point = TakeCodePoint(rest);
    rest.remove_prefix(point ? 0 : 1);
    const std::string_view bytes = from.substr(0, from.size() - rest.size());
    const bool at_an_end = from.size() == component.size() || rest.empty();
    if (!point || !IsVisible(*point) || bytes.find_first_of("=\\%?*") == 0 ||
        (bytes == " " && at_an_end) || is_dots || (has_suffix && from.size() == kSuffix.size())) {
      AppendEscaped(name, bytes);
    } else {
      name += bytes;
    }
  }
}

}  // namespace

Status CheckStorageName(std::string_view storage) {
  constexpr std::size_t kBytesMax = 64;
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '.' || c == '-' || c == '_';
  };
  if (storage.size() > kBytesMax || !std::ranges::all_of(storage, is_plain) ||
      !git::CheckRepositoryName(PrefixOf(storage) + "a")) {
    return Error(Code::kInvalidArgument,
                 fmt::format("'{}' cannot name a storage: use up to {} letters, digits, dots, "
                             "dashes and underscores",
                             Printable(storage), kBytesMax));
  }
  return Ok();
}

std::string PrefixOf(std::string_view storage) {
  return fmt::format("{}{}/", access::kStoragesPrefix, storage);
}

Result<std::string> NameOf(std::string_view storage, std::string_view path) {
  const std::optional<std::string> clean = query::CleanPath(path);
  if (!clean || clean->empty()) {
    return Error(Code::kInvalidArgument, "relative path escapes root directory");
  }
  std::string_view rest = *clean;
  const bool has_suffix = rest.ends_with(kSuffix) && rest != kSuffix && !rest.ends_with("/.git");
  rest.remove_suffix(has_suffix ? kSuffix.size() : 0);
  std::string name = PrefixOf(storage);
  while (!rest.empty()) {
    AppendComponent(name, TakeLine(rest, '/'));
    name += !rest.empty() ? "/" : has_suffix ? "" : "=";
  }
  QUORATE_TRY(git::CheckRepositoryName(name));
  return name;
}

}  // namespace quorate::gitlab
