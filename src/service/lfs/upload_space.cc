#include "service/lfs/upload_space.h"

#include <algorithm>
#include <cstdint>

#include "base/check.h"

namespace quorate::service {

Status UploadSpace::CheckFits(std::uint64_t bytes) const {
  const std::uint64_t spare = spare_bytes_();
  if (spare == 0 || bytes > spare) {
    return Error(Code::kResourceExhausted,
                 "the disk of the server is too full for these LFS files");
  }
  return Ok();
}

Status UploadSpace::Reservation::Ensure(std::uint64_t bytes) {
  if (bytes <= bytes_) {
    return space_.CheckFits(bytes);  // Pushes and copies reserve nothing.
  }
  // Under the mutex, the bytes of another upload are either still reserved or already missing from the spare ones.
  const MutexLock lock(space_.mutex_);
  const std::uint64_t total = space_.reserved_ - bytes_ + bytes;
  QUORATE_TRY(space_.CheckFits(std::max(total, bytes)));  // The sum may have wrapped.
  space_.reserved_ = total;
  bytes_ = bytes;
  return Ok();
}

void UploadSpace::Reservation::Release(std::uint64_t bytes) {
  QUORATE_CHECK(bytes <= bytes_);
  bytes_ -= bytes;
  const MutexLock lock(space_.mutex_);
  space_.reserved_ -= bytes;
}

}  // namespace quorate::service
