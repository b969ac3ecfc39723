// Tests pause the background work that they are not about, so that it changes nothing under them.
// Like a fault point, a pause holds for all nodes of the process. Safe from any thread.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::cluster {

// These periodic tasks change a healthy cluster by themselves. A node can serve without them.
inline constexpr auto kPausableTasks =
    std::to_array<std::string_view>({"balance", "choose_repack", "find_prunable", "scrub"});

// PeriodicTasks skips exactly these tasks from now on. A run that has begun continues.
//   kInvalidArgument  a name is not one of kPausableTasks; nothing has changed
Status SetPausedTasks(const std::vector<std::string>& names);

bool IsTaskPaused(std::string_view name);

}  // namespace quorate::cluster
