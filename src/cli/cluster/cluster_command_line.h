// The options of `quorate cluster`.
#pragma once

#include "cli/common/command_line.h"

namespace quorate::cli {

// Returns the command `cluster`, for further subcommands.
CLI::App& AddClusterCommands(CommandLine& line);

}  // namespace quorate::cli
