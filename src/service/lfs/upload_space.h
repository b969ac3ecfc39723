// UploadSpace divides the spare disk space of a node among the LFS uploads that are under way.
//
// It counts the bytes that are promised to uploads and not written yet. The count is in memory only.
// Safe from any thread. All calls block, because they may ask the file system.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "base/mutex.h"
#include "base/result.h"

namespace quorate::service {

class UploadSpace {
 public:
  // The share of one upload. The space outlives it.
  class Reservation {
   public:
    explicit Reservation(UploadSpace& space) : space_(space) {}
    ~Reservation() { Release(bytes_); }

    Reservation(const Reservation&) = delete;
    Reservation& operator=(const Reservation&) = delete;

    // Grows to `bytes` if it is smaller. kResourceExhausted: the other uploads leave too little, or other writers have
    // taken the space.
    Status Ensure(std::uint64_t bytes);
    // These bytes are on the disk now. REQUIRES: Ensure(bytes).
    void Release(std::uint64_t bytes);

   private:
    UploadSpace& space_;
    std::uint64_t bytes_ = 0;
  };

  // `spare_bytes` is RepositoryManager::SpareBytes().
  explicit UploadSpace(std::function<std::uint64_t()> spare_bytes)
      : spare_bytes_(std::move(spare_bytes)) {}

  // kResourceExhausted: the bytes would not fit even without other uploads.
  Status CheckFits(std::uint64_t bytes) const;

 private:
  const std::function<std::uint64_t()> spare_bytes_;
  Mutex mutex_;
  std::uint64_t reserved_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::service
