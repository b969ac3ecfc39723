// The cluster versions, and what begins with each (cluster_version.h).
#pragma once

#include <cstdint>

namespace quorate::cluster {

// 2: objects can be removed (docs/formats/objects.md), and repositories forked.
inline constexpr std::uint32_t kVersionOfRemovals = 2;
// 3: webhooks have an owner and a position within a push, and the history has the options of a push once.
inline constexpr std::uint32_t kVersionOfServiceLayer = 3;

}  // namespace quorate::cluster
