// Pathspec: the paths to which a query is limited, as in gitglossary(7).
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace quorate::query {

struct Pathspec {
  std::vector<std::string> patterns{};  // None: all paths.
  bool literal = false;                 // Wildcards and magic are ordinary characters.

  // The patterns as clean paths. One with a slash at its end names only a folder, and "" is the top. Nothing: only Git can
  // interpret them.
  std::optional<std::vector<std::string>> AsPaths() const;
  // Completes the arguments of a `git` command that begin with its name.
  std::vector<std::string> Around(std::vector<std::string> arguments) const;
};

}  // namespace quorate::query
