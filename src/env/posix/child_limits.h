// Limits and measures child processes through Linux's /proc and prlimit(2).
#pragma once

#include <sys/types.h>

#include <cstdint>

#include "env/child.h"

namespace quorate::env {

// For a child that has just started, and leads its process group. Its own children inherit the limits. A child that has
// ended, or a limit that the system refuses, is not an error.
void LimitChild(pid_t child, const ChildOptions& options);

inline constexpr int kOutOfMemoryStatus = 12;

// For a child that is this program. It exits with kOutOfMemoryStatus a few milliseconds after its resident memory has
// grown by `more_bytes`. No allocation fails, because libraries corrupt memory or crash then. Uses SIGALRM.
bool ExitBeyondOwnMemory(std::uint64_t more_bytes);

// The memory of all descendants of this process, without mapped files. 0 if /proc does not list children.
std::uint64_t MeasureDescendants();

}  // namespace quorate::env
