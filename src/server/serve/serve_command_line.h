// The options of `quorate serve`, and the configuration that follows from them.
#pragma once

#include "cli/common/command_line.h"

namespace quorate::server {

void AddServe(cli::CommandLine& line);

}  // namespace quorate::server
