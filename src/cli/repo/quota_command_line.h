// The options of `quorate quota`.
#pragma once

#include "cli/common/command_line.h"

namespace quorate::cli {

void AddQuotaCommands(CommandLine& line);

}  // namespace quorate::cli
