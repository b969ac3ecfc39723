#include "access/names.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/utf8.h"
#include "git/repository_name.h"

namespace quorate::access {
namespace {

constexpr std::array<std::string_view, 4> kLevels = {"none", "read", "write", "admin"};
constexpr std::size_t kNameBytesMax = 64;

}  // namespace

std::string_view LevelName(Level level) {
  return kLevels[static_cast<std::size_t>(level)];
}

std::optional<Level> ParseLevel(std::string_view name) {
  const auto found = std::ranges::find(kLevels, name);
  return found == kLevels.end() ? std::nullopt
                                : std::optional(static_cast<Level>(found - kLevels.begin()));
}

Result<std::string> ParseName(std::string_view text) {
  std::string name(text);
  absl::AsciiStrToLower(&name);
  const auto fits = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           std::string_view("._-@+").find(c) != std::string_view::npos;
  };
  if (name.empty() || name.size() > kNameBytesMax ||
      !absl::ascii_isalnum(static_cast<unsigned char>(name.front())) ||
      !std::ranges::all_of(name, fits)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("'{}' cannot be a name: it has 1 to {} letters, digits and ._-@+, and "
                             "begins with a letter or a digit",
                             VisibleText(text), kNameBytesMax));
  }
  return name;
}

Result<std::string> ParseScope(std::string_view text) {
  if (text == kEverything) {
    return std::string(text);
  }
  if (const std::string_view stem = text.substr(0, text.find_last_not_of("/.*") + 1);
      text.ends_with('*') && git::CheckRepositoryName(stem)) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("a scope has no wildcards. For the repositories below {0}, write {0}/", stem));
  }
  std::string_view name = text;
  const bool prefix = name.ends_with('/');
  if (prefix) {
    name.remove_suffix(1);
  } else if (name.ends_with(".git")) {
    name.remove_suffix(4);
  }
  QUORATE_TRY(git::CheckRepositoryName(name));
  return prefix ? std::string(text) : std::string(name);
}

bool Covers(std::string_view scope, std::string_view repository) {
  return scope == kEverything ||
         (scope.ends_with('/') ? repository.starts_with(scope) : repository == scope);
}

std::vector<std::string_view> ScopesCovering(std::string_view repository) {
  std::vector<std::string_view> scopes = {kEverything};
  for (std::size_t slash = repository.find('/'); slash != std::string_view::npos;
       slash = repository.find('/', slash + 1)) {
    scopes.push_back(repository.substr(0, slash + 1));
  }
  scopes.push_back(repository);
  return scopes;
}

}  // namespace quorate::access
