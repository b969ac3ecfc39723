// The options of the commands in access_commands.h.
#pragma once

#include "cli/command_line.h"

namespace quorate::cli {

void AddAccessCommands(CommandLine& line);

}  // namespace quorate::cli
