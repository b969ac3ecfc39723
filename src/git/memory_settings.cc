#include "git/memory_settings.h"

#include <algorithm>

#include "env/posix/resources.h"

namespace quorate::git {
namespace {

// Returns `bytes` with at least `full_gibibytes` of usable memory, and proportionally less below that.
std::uint64_t ScaledToMemory(std::uint64_t bytes, std::uint64_t full_gibibytes) {
  const std::uint64_t full_mebibytes = full_gibibytes << 10;
  return bytes * std::min(env::UsableMemoryBytes() >> 20, full_mebibytes) / full_mebibytes;
}

}  // namespace

MemorySettings CacheSettings() {
  return {{"core.deltaBaseCacheLimit", std::to_string(ScaledToMemory(96 << 20, 2))},
          {"pack.deltaCacheSize", std::to_string(ScaledToMemory(256 << 20, 2))},
          {"pack.windowMemory", std::to_string(ScaledToMemory(256 << 20, 4))}};
}

// The window always keeps one base, so a search takes nearly five times the size of the file. Four repacks can run at once.
std::uint64_t BigFileBytes() {
  return ScaledToMemory(512 << 20, 16);
}

MemorySettings PackingSettings() {
  MemorySettings settings = CacheSettings();
  settings.emplace_back("core.bigFileThreshold", std::to_string(BigFileBytes()));
  return settings;
}

}  // namespace quorate::git
