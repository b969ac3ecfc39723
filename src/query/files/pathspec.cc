#include "query/files/pathspec.h"

#include <optional>
#include <string>
#include <vector>

#include "query/common/glob.h"
#include "query/files/tree.h"

namespace quorate::query {

std::optional<std::vector<std::string>> Pathspec::AsPaths() const {
  std::vector<std::string> paths;
  for (const std::string& pattern : patterns) {
    std::optional<std::string> path = CleanPath(pattern);
    const bool is_special = !literal && (!IsLiteral(pattern) || pattern.starts_with(':'));
    if (!path || pattern.empty() || is_special || pattern.ends_with("/.") ||
        pattern.ends_with("/..")) {
      return std::nullopt;
    }
    paths.push_back(*path + (pattern.ends_with('/') && !path->empty() ? "/" : ""));
  }
  return paths;
}

std::vector<std::string> Pathspec::Around(std::vector<std::string> arguments) const {
  if (literal) {
    arguments.insert(arguments.begin(), "--literal-pathspecs");
  }
  arguments.emplace_back("--");
  arguments.insert(arguments.end(), patterns.begin(), patterns.end());
  return arguments;
}

}  // namespace quorate::query
