// Volume: one mounted file system, held open; Mounts opens them.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <string>

#include "base/result.h"

namespace quorate::env {

// The space that this process may still use.
struct FreeSpace {
  static constexpr std::uint64_t kNoLimit = std::numeric_limits<std::uint64_t>::max();

  std::uint64_t bytes = kNoLimit;
  std::uint64_t files =
      kNoLimit;  // New files and directories; many file systems have a table of them.
  std::uint64_t used_bytes = 0;  // By all files of the file system.
};

// Safe from any thread; calls may block.
class Volume {
 public:
  virtual ~Volume() = default;

  // No other mounted file system has the same id.
  virtual std::uint64_t id() const = 0;

  // Makes everything durable that any process has written to the file system so far. Fails if a
  // write has failed since this object was opened or last synced, including writes that the system
  // made in the background. So open it before the first write that matters. Linux before 5.8 does
  // not report failed background writes.
  virtual Status Sync() = 0;

  virtual Result<FreeSpace> GetFreeSpace() = 0;
};

// Safe from any thread.
class Mounts {
 public:
  virtual ~Mounts() = default;

  // The mounted file system that holds `path`. It cannot be unmounted while it is held. kNotFound:
  // `path` does not exist.
  virtual Result<std::unique_ptr<Volume>> OpenVolume(const std::string& path) = 0;
};

}  // namespace quorate::env
