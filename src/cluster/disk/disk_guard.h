// DiskGuard: whether there is space for another push.
//
// A push that was acknowledged is installed as files later. So pushes are refused while there is
// still space for those under way, on every file system that holds the node's data: space for bytes,
// and for new files, of which many file systems can only have so many.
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

struct DiskGuardOptions {
  env::FreeSpace reserve{.bytes = 0, .files = 0};  // What is kept free on each file system.
  std::chrono::nanoseconds sample_age_max = std::chrono::milliseconds(200);
};

// Safe from any thread.
class DiskGuard {
 public:
  // All outlive it.
  DiskGuard(DiskGuardOptions options, const Volumes& volumes, const env::Clock& clock,
            env::Metrics& metrics)
      : options_(options), volumes_(volumes), clock_(clock), metrics_(metrics) {}

  // kResourceExhausted: "disk is almost full: ...". Ok again as soon as there is space again, or
  // when the system does not know how much there is. One caller in a while asks the system; the
  // others use its answer.
  Status Check() const;

  // The same for work that frees space and first writes so many bytes. It may use half of the reserve. The other half
  // is the last room of the log.
  Status CheckInNeed(std::uint64_t bytes) const;

  // Bytes that may be written before pushes are refused.
  std::uint64_t Spare() const;
  // As of the last sample, without a question to the system.
  std::uint64_t LastSpare() const;
  // The same with half of the reserve.
  std::uint64_t LastSpareInNeed() const;

  // Asks the system for the file system with the fewest free bytes. Without limits if it describes none.
  env::FreeSpace FindFullest() const;

  // Asks the system, and updates the metrics.
  void Sample() const;

 private:
  Status CheckFree(env::FreeSpace needed) const;
  bool TimeToSample() const;

  const DiskGuardOptions options_;
  const Volumes& volumes_;
  const env::Clock& clock_;
  env::Metrics& metrics_;

  static constexpr std::int64_t kNever = -1;
  mutable std::atomic<std::int64_t> sampled_at_{kNever};  // Nanoseconds; claims the next sample.
  // Of the fullest file system.
  mutable std::atomic<std::uint64_t> bytes_{env::FreeSpace::kNoLimit};
  mutable std::atomic<std::uint64_t> files_{env::FreeSpace::kNoLimit};
};

}  // namespace quorate::cluster
