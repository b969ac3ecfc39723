#include "cluster/disk/disk_stall_detector.h"

#include <algorithm>

namespace quorate::cluster {
namespace {

constexpr int kTicksPerSecond = std::chrono::seconds(1) / DiskStallDetector::kPeriod;
constexpr int kSlowAfter = 1 * kTicksPerSecond;
constexpr int kSlowFor = 10 * kTicksPerSecond;
constexpr int kUnreadyAfter = 5 * kTicksPerSecond;
constexpr int kHangsAfter = 30 * kTicksPerSecond;

}  // namespace

void DiskStallDetector::Tick() {
  if (waits_->exchange(true)) {
    ++waited_;
  } else {
    waited_ = 0;
    log_.Post([waits = waits_] { *waits = false; });
  }
  slow_for_ = waited_ >= kSlowAfter ? kSlowFor : std::max(0, slow_for_ - 1);
}

Status DiskStallDetector::Check() const {
  return waited_ < kUnreadyAfter
             ? Ok()
             : Status(Error(Code::kUnavailable, "the disk of this node does not answer"));
}

bool DiskStallDetector::Hangs() const {
  return waited_ >= kHangsAfter;
}

std::chrono::microseconds DiskStallDetector::SyncTime() const {
  return waited_.load() * kPeriod;
}

std::string DiskStallDetector::Problem() const {
  return IsSlow() ? "the disk of the log is slow" : "";
}

}  // namespace quorate::cluster
