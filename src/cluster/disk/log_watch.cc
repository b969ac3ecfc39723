#include "cluster/disk/log_watch.h"

#include <algorithm>

namespace quorate::cluster {
namespace {

constexpr int kTicksPerSecond = std::chrono::seconds(1) / LogWatch::kPeriod;
constexpr int kSlowAfter = 1 * kTicksPerSecond;
constexpr int kSlowFor = 10 * kTicksPerSecond;
constexpr int kUnreadyAfter = 5 * kTicksPerSecond;
constexpr int kHangsAfter = 30 * kTicksPerSecond;

}  // namespace

void LogWatch::Tick() {
  if (waits_->exchange(true)) {
    ++waited_;
  } else {
    waited_ = 0;
    log_.Post([waits = waits_] { *waits = false; });
  }
  slow_for_ = waited_ >= kSlowAfter ? kSlowFor : std::max(0, slow_for_ - 1);
}

Status LogWatch::Check() const {
  return waited_ < kUnreadyAfter
             ? Ok()
             : Status(Error(Code::kUnavailable, "the disk of this node does not answer"));
}

bool LogWatch::Hangs() const {
  return waited_ >= kHangsAfter;
}

}  // namespace quorate::cluster
