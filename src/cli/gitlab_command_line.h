// The options of `quorate gitlab`.
#pragma once

#include "cli/command_line.h"

namespace quorate::cli {

void AddGitLabCommands(CommandLine& line);

}  // namespace quorate::cli
