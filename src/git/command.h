// Prepares every `git` process that the server starts.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "env/child.h"

namespace quorate::git {

// `git ARGUMENTS...` with pipes for its three streams. The process inherits only PATH. It reads no
// configuration or attributes of the machine or a user, ignores replaced objects, never prompts,
// and writes its messages in English. `variables` are NAME=VALUE, and name other variables.
env::ChildOptions MakeCommand(std::vector<std::string> arguments,
                              std::vector<std::string> variables = {});

// The variables that give Git these keys and values. A later one of a key takes precedence, and so does `-c`.
std::vector<std::string> ConfigVariables(
    const std::vector<std::pair<std::string, std::string>>& config);

// For `-c` of commands that write archives. Git's default grows with the number of packed objects,
// which differs between replicas.
inline constexpr const char* kFixedAbbreviation = "core.abbrev=7";

// The PATH of this process, or the usual one if it has none.
std::string SearchPath();

// The variable with which Git also reads the objects of these directories.
std::string AlternatesVariable(const std::vector<std::string>& directories);

}  // namespace quorate::git
