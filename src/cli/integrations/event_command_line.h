// The command `quorate events`.
#pragma once

#include "cli/common/command_line.h"

namespace quorate::cli {

void AddEventCommand(CommandLine& line);

}  // namespace quorate::cli
