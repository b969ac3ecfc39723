// Names of users, groups and tokens, and the places in which a grant holds.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::access {

// What somebody may do with a repository. Each level includes those before it.
enum class Level : std::uint8_t {
  kNone = 0,
  kRead = 1,   // Clone and fetch.
  kWrite = 2,  // Push.
  kAdmin = 3,  // Change settings and grants; delete.
};
std::string_view LevelName(Level level);
std::optional<Level> ParseLevel(std::string_view name);

// Subjects of grants that are no users.
inline constexpr std::string_view kAnonymous = "anonymous";          // Everybody.
inline constexpr std::string_view kAuthenticated = "authenticated";  // Every user.

// Returns the name of a user, a group or a token in lower case. kInvalidArgument: it has other characters
// than letters, digits and "._-@+", or more than 64, or does not begin with a letter or digit.
Result<std::string> ParseName(std::string_view text);

inline constexpr std::string_view kEverything = "*";
// Returns a scope as it is stored: "group/project" is a repository, "group/" all below it, "*" everything.
// A ".git" at the end is dropped. kInvalidArgument: no repository can have such a name.
Result<std::string> ParseScope(std::string_view text);
bool Covers(std::string_view scope, std::string_view repository);
// All scopes that cover a repository, the widest first. They borrow from its name.
std::vector<std::string_view> ScopesCovering(std::string_view repository);
// Returns the narrowest prefix that covers a repository: "group/", or "*".
inline std::string_view FolderOf(std::string_view repository) {
  const std::string_view folder = repository.substr(0, repository.rfind('/') + 1);
  return folder.empty() ? kEverything : folder;
}
// Whether `scope` is a repository, or all that some name begins with.
inline bool IsPrefix(std::string_view scope) {
  return scope == kEverything || scope.ends_with('/');
}

}  // namespace quorate::access
