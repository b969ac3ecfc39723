// The settings that keep a `git` process within the memory of the machine or container. Git's defaults ignore both.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace quorate::git {

using MemorySettings = std::vector<std::pair<std::string, std::string>>;  // Keys and values.

// The sizes of Git's caches, and of the window in which it searches for deltas. They change no result of a query.
MemorySettings CacheSettings();

// Git streams a file above this size, and searches for no delta of it.
std::uint64_t BigFileBytes();

// CacheSettings() and BigFileBytes(), for commands that write or index packs. A diff would treat a big file as binary.
MemorySettings PackingSettings();

}  // namespace quorate::git
