// Knows which bytes of a file are on disk, for tests that cut the power of a node.
//
// A program that links this file has its own fdatasync() and fsync(). They note the size of the file
// and sync nothing, so such a test does not depend on the speed of the disk.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>

namespace quorate::sim {

// While it exists, every sync waits. Its calls take no lock, so no other thread of a simulation run gets a turn in them.
class SyncedFiles {
 public:
  SyncedFiles();

  // The size that the file had at its last sync; 0 if it was never synced.
  std::uint64_t BytesOf(const std::string& path) const;

 private:
  const std::lock_guard<std::mutex> lock_;
};

}  // namespace quorate::sim
