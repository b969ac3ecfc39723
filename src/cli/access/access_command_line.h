// The options of the commands in access_commands.h.
#pragma once

#include "cli/common/command_line.h"

namespace quorate::cli {

void AddAccessCommands(CommandLine& line);

}  // namespace quorate::cli
