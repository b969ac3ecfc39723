// What a client may ask for over SSH. sshd hands it over as one line for a shell, and no shell sees it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::ssh {

// Splits a line as a shell does, with quotes and backslashes, and expands nothing. kInvalidArgument: a quote
// is not closed.
Result<std::vector<std::string>> SplitCommand(std::string_view line);

struct LfsCommand {
  std::string path;
  std::string operation;  // "download" or "upload".
};
// What follows "git-lfs-authenticate". git-lfs quotes nothing, so quotes and spaces belong to the path, unless all of it
// is quoted. kInvalidArgument has the usage.
Result<LfsCommand> ParseLfsArguments(std::string_view text);

// "/group/project.git" or "group/project" -> "group/project".
std::string RepositoryIn(std::string_view path);

}  // namespace quorate::ssh
