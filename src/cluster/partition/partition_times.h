// A partition records in these files when work was last done on its objects.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "env/file_system.h"

namespace quorate::cluster {

// This file in the partition's root records when a repack last left work that it could not do, such
// as a pack that a fork shares. It holds the microseconds since 1970 in decimal, and is not synced.
inline constexpr const char* kRepackTriedFile = "/repack-tried";
// This file records in the same way when packs were last repacked.
inline constexpr const char* kRepackedFile = "/joined";
// Reads the time from such a file. Returns `nullopt` if the file is missing or a crash has damaged
// it.
std::optional<std::chrono::microseconds> ReadTime(env::FileSystem& files, const std::string& path);

}  // namespace quorate::cluster
