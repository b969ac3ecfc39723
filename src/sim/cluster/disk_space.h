// DiskSpace: the size of a node's disk, which its files fill. A file with several names counts once.
//
// Writes do not fail. Instead it remembers the least free space that it has measured, which a run compares with the
// room that the log needs. Safe from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <limits>
#include <string>

namespace quorate::sim {

class DiskSpace {
 public:
  // 0: the disk has no size, and nothing measures it.
  std::uint64_t size() const { return size_; }
  void Resize(std::uint64_t bytes) { size_ = bytes; }

  // The disk has the files below `folder`.
  std::uint64_t MeasureFree(const std::string& folder);
  std::uint64_t least_free() const { return least_free_; }

 private:
  std::atomic<std::uint64_t> size_{0};
  std::atomic<std::uint64_t> least_free_{std::numeric_limits<std::uint64_t>::max()};
};

}  // namespace quorate::sim
