// The options of `quorate gitlab`.
#pragma once

#include "cli/common/command_line.h"

namespace quorate::cli {

void AddGitLabCommands(CommandLine& line);

}  // namespace quorate::cli
