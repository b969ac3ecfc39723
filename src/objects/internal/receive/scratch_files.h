// ScratchFiles keeps the objects that are too large for the indexer's memory in mapped files. The
// kernel can reclaim those pages, and a file has no name once it is mapped.
//
// Safe from any thread; calls block. The object must outlive what it has returned.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>

#include "base/result.h"
#include "env/file_system.h"
#include "git/pack/content_memory.h"

namespace quorate::objects::internal {

class ScratchFiles {
 public:
  // The files leave `reserve_bytes` of the disk free.
  ScratchFiles(env::FileSystem& files, std::string directory, std::uint64_t reserve_bytes)
      : files_(files), directory_(std::move(directory)), reserve_bytes_(reserve_bytes) {}

  // Implements git::ContentMemory::spill. Fails with kResourceExhausted if the bytes do not fit.
  Result<git::HeldBytes> Spill(std::uint64_t size, const git::ContentMemory::Write& write);
  // Returns whether the disk has failed to deliver a page of a file that was released. Such a page
  // reads as zeros, so nothing that was computed from the files counts.
  bool has_failed() const { return has_failed_; }

 private:
  env::FileSystem& files_;
  const std::string directory_;
  const std::uint64_t reserve_bytes_;
  std::atomic<std::uint64_t> spills_{0};
  std::atomic<bool> has_failed_{false};
};

}  // namespace quorate::objects::internal
