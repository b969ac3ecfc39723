// The files in which a partition records when something was last done for its objects.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "env/file_system.h"

namespace quorate::cluster {

// In the partition's root: when a repack last left work that it could not do, such as a pack that a fork shares. In
// microseconds since 1970, in decimal. Not synced.
inline constexpr const char* kRepackTriedFile = "/repack-tried";
// Reads such a file. Nothing: there is none, or a crash has damaged it.
std::optional<std::chrono::microseconds> ReadTime(env::FileSystem& files, const std::string& path);

}  // namespace quorate::cluster
