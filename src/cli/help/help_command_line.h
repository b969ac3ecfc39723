// `quorate completion` and `quorate manual`, which describe all other commands.
#pragma once

#include <string>

#include "cli/common/command_line.h"

namespace quorate::cli {

void AddHelpCommands(CommandLine& line, const std::string& version);

}  // namespace quorate::cli
