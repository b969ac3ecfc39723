// The options of `quorate repo`.
#pragma once

#include "cli/common/command_line.h"

namespace quorate::cli {

inline constexpr const char* kUntilHelp =
    "Leave out the changes for which `repo log` prints a later time: '2026-12-31 23:59' (in UTC), "
    "or 12h for so long ago.";
inline constexpr const char* kApproximateHelp =
    "If a wrong clock leaves that moment uncertain, take the likeliest state instead of failing.";

void AddRepoCommands(CommandLine& line);

}  // namespace quorate::cli
