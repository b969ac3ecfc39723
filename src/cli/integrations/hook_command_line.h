// The options of `quorate webhook` and `quorate hook`.
#pragma once

#include "cli/common/command_line.h"

namespace quorate::cli {

void AddWebhookCommands(CommandLine& line);
void AddHookCommands(CommandLine& line);

}  // namespace quorate::cli
