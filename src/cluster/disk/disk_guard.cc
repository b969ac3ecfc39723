#include "cluster/disk/disk_guard.h"

#include <fmt/format.h>

#include <algorithm>

namespace quorate::cluster {

Status DiskGuard::Check() const {
  return CheckFree(reserve_);
}

Status DiskGuard::CheckInNeed(std::uint64_t bytes) const {
  return CheckFree(
      {.bytes = std::min(reserve_.bytes, reserve_.bytes / 2 + bytes), .files = reserve_.files / 2});
}

Status DiskGuard::CheckFree(env::FreeSpace needed) const {
  if (TimeToSample()) {
    Sample();
  }
  if (const std::uint64_t bytes = bytes_; bytes < needed.bytes) {
    return Error(Code::kResourceExhausted,
                 fmt::format("disk is almost full: {} MiB free, {} MiB are kept", bytes >> 20,
                             needed.bytes >> 20));
  }
  if (const std::uint64_t files = files_; files < needed.files) {
    return Error(Code::kResourceExhausted,
                 fmt::format("disk is almost full: space for {} more files, {} are kept", files,
                             needed.files));
  }
  return Ok();
}

std::uint64_t DiskGuard::Spare() const {
  Sample();
  return LastSpare();
}

std::uint64_t DiskGuard::LastSpare() const {
  const std::uint64_t free = bytes_;
  return free > reserve_.bytes ? free - reserve_.bytes : 0;
}

std::uint64_t DiskGuard::LastSpareInNeed() const {
  const std::uint64_t free = bytes_;
  return free - std::min(free, reserve_.bytes / 2);
}

env::FreeSpace DiskGuard::FindFullest() const {
  env::FreeSpace fullest;
  for (const Volumes::Left& left : volumes_.GetFreeSpace()) {
    fullest = left.space.bytes < fullest.bytes ? left.space : fullest;
  }
  return fullest;
}

bool DiskGuard::TimeToSample() const {
  constexpr std::chrono::nanoseconds kSampleAgeMax = std::chrono::milliseconds(200);
  const std::int64_t now = clock_.Monotonic().count();
  std::int64_t last = sampled_at_;
  const bool fresh = last != kNever && now - last < kSampleAgeMax.count();
  return !fresh && sampled_at_.compare_exchange_strong(last, now);
}

void DiskGuard::Sample() const {
  env::FreeSpace least;  // Without limits: a guess must not stop a node that can still write.
  for (const Volumes::Left& left : volumes_.GetFreeSpace()) {
    least.bytes = std::min(least.bytes, left.space.bytes);
    least.files = std::min(least.files, left.space.files);
    const env::Labels labels = {{"path", left.path}};
    metrics_
        .GetGauge("quorate_disk_free_bytes", "Bytes that may still be written to a file system.",
                  labels)
        .Set(static_cast<double>(left.space.bytes));
    if (left.space.files != env::FreeSpace::kNoLimit) {
      metrics_
          .GetGauge("quorate_disk_free_files", "Files that may still be made on a file system.",
                    labels)
          .Set(static_cast<double>(left.space.files));
    }
  }
  bytes_ = least.bytes;
  files_ = least.files;
}

}  // namespace quorate::cluster
