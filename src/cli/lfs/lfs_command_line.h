// The options of `quorate lfs`.
#pragma once

#include "cli/common/command_line.h"

namespace quorate::cli {

void AddLfsCommands(CommandLine& line);

}  // namespace quorate::cli
