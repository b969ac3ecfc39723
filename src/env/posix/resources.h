// How much of the machine this process may use, also inside a container.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace quorate::env {

// The lesser of the CPU affinity and the cgroup's CPU quota, rounded up. At least 1. Read once.
int UsableProcessors();

// The lesser of the machine's memory and the cgroup's limit. Read once.
std::uint64_t UsableMemoryBytes();

struct CgroupLimits {
  std::optional<std::uint64_t> processors;
  std::optional<std::uint64_t> memory_bytes;
};

// The lowest limits of this process's cgroups (v1 and v2) and their visible ancestors. A file that
// is missing or malformed sets no limit. `root` precedes every path, and is empty outside tests.
CgroupLimits ReadCgroupLimits(const std::string& root);

}  // namespace quorate::env
