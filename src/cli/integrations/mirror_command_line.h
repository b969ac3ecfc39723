// The options of `quorate mirror`.
#pragma once

#include "cli/common/command_line.h"

namespace quorate::cli {

void AddMirrorCommands(CommandLine& line);

}  // namespace quorate::cli
