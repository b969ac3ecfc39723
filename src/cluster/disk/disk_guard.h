// DiskGuard decides whether the disks have space for another push.
//
// A push that was acknowledged is installed as files later. So pushes are refused while there is
// still space for those under way, on every file system that holds the node's data. The guard
// checks both free bytes and free inodes, because many file systems limit the number of files.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "base/result.h"
#include "cluster/disk/volumes.h"
#include "env/clock.h"
#include "env/metrics.h"
#include "env/volume.h"

namespace quorate::cluster {

// Safe from any thread.
class DiskGuard {
 public:
  // `reserve` is the space that is kept free on each file system. The references outlive the
  // DiskGuard.
  DiskGuard(env::FreeSpace reserve, const Volumes& volumes, const env::Clock& clock,
            env::Metrics& metrics)
      : reserve_(reserve), volumes_(volumes), clock_(clock), metrics_(metrics) {}

  // Fails with kResourceExhausted ("disk is almost full: ...") if a file system has less than the
  // reserve. It succeeds again as soon as there is space, and also if the system does not know how
  // much there is. Now and then one caller takes a new sample from the system, and the other
  // callers use that sample.
  Status Check() const;

  // Works like Check(), but for work that frees space and first writes `bytes` bytes. Such work may
  // use half of the reserve. The other half is kept for the log.
  Status CheckInNeed(std::uint64_t bytes) const;

  // Returns the number of bytes that may be written before pushes are refused.
  std::uint64_t Spare() const;
  // Works like Spare(), but uses the last sample and makes no system call.
  std::uint64_t LastSpare() const;
  // Works like LastSpare(), but keeps only half of the reserve free.
  std::uint64_t LastSpareInNeed() const;

  // Asks the system for the file system with the fewest free bytes. The result has no limits if the
  // system describes no file system.
  env::FreeSpace FindFullest() const;

  // Asks the system, and updates the metrics.
  void Sample() const;

 private:
  Status CheckFree(env::FreeSpace needed) const;
  bool TimeToSample() const;

  const env::FreeSpace reserve_;
  const Volumes& volumes_;
  const env::Clock& clock_;
  env::Metrics& metrics_;

  static constexpr std::int64_t kNever = -1;
  // The time of the last sample, in nanoseconds. The caller that updates it takes the next sample.
  mutable std::atomic<std::int64_t> sampled_at_{kNever};
  // The free bytes and files of the fullest file system.
  mutable std::atomic<std::uint64_t> bytes_{env::FreeSpace::kNoLimit};
  mutable std::atomic<std::uint64_t> files_{env::FreeSpace::kNoLimit};
};

}  // namespace quorate::cluster
