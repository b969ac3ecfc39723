#include "cluster/disk/disk_stall_detector.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kStoreSlowAfter(1);
constexpr std::chrono::seconds kFileSlowAfter(2);
constexpr std::chrono::milliseconds kVolumeSlowFor(10'000);
constexpr std::chrono::seconds kVolumeSilentAfter(5);
constexpr std::chrono::seconds kOperationStuckAfter(15);
constexpr std::chrono::seconds kVolumeHangsAfter(30);

// Without the path of the data directory, because any client may ask for readiness.
std::string NameVolume(const std::string& name) {
  return name == "." ? "DIR (data directory)"
                     : fmt::format("DIR/{} ({})", name, name == "db" ? "log" : "objects");
}

std::string DescribeSlowVolume(const std::string& name) {
  return name == "db"
             ? "a write of its log took more than a second (volume DIR/db)"
             : fmt::format("a write to its volume {} took more than two seconds", NameVolume(name));
}

void AppendClause(std::string& text, const std::string& clause) {
  text += (text.empty() ? "" : " and ") + clause;
}

}  // namespace

void DiskStallDetector::Tick(std::chrono::milliseconds elapsed) {
  const std::vector<DiskTimes::State> volumes = times_.Tick(elapsed);
  // Volumes may share a device.
  const bool excused = std::ranges::any_of(volumes, &DiskTimes::State::moves_much_data);
  Verdict verdict;
  for (const DiskTimes::State& volume : volumes) {
    const bool slow = volume.oldest_store > kStoreSlowAfter || volume.oldest > kFileSlowAfter;
    std::chrono::milliseconds& slow_for = slow_for_[volume.name];
    slow_for = slow ? kVolumeSlowFor : slow_for - std::min(slow_for, kPeriod);
    if ((!excused && std::min(volume.oldest, volume.silent) > kVolumeSilentAfter) ||
        volume.oldest > kOperationStuckAfter) {
      AppendClause(verdict.unanswered, NameVolume(volume.name));
      AppendClause(verdict.problem,
                   fmt::format("its volume {} does not answer", NameVolume(volume.name)));
    } else if (slow_for.count() > 0) {
      AppendClause(verdict.problem, DescribeSlowVolume(volume.name));
    }
    if (!excused && std::min(volume.probe, volume.silent) > kVolumeHangsAfter) {
      verdict.hangs = true;
    }
    verdict.is_busy = verdict.is_busy || volume.is_busy;
    verdict.sync_time = std::max(verdict.sync_time, volume.sync_time);
    if (volume.name == "db" && volume.syncs_often) {
      verdict.log_sync_time = volume.sync_time;
    }
    if (slow) {  // A sync that does not end leaves no sample.
      verdict.sync_time = std::max<std::chrono::microseconds>(verdict.sync_time, volume.oldest);
    }
  }
  const MutexLock lock(mutex_);
  verdict_ = std::move(verdict);
}

bool DiskStallDetector::NeedsWatching() const {
  const MutexLock lock(mutex_);
  return verdict_.is_busy || !verdict_.problem.empty();
}

bool DiskStallDetector::IsSlow() const {
  const MutexLock lock(mutex_);
  return !verdict_.problem.empty();
}

Status DiskStallDetector::Check() const {
  const MutexLock lock(mutex_);
  if (verdict_.unanswered.empty()) {
    return Ok();
  }
  return Error(Code::kUnavailable, "the disk of this node does not answer: " + verdict_.unanswered);
}

bool DiskStallDetector::Hangs() const {
  const MutexLock lock(mutex_);
  return verdict_.hangs;
}

std::chrono::microseconds DiskStallDetector::SyncTime() const {
  const MutexLock lock(mutex_);
  return verdict_.sync_time;
}

std::chrono::microseconds DiskStallDetector::BusyLogSyncTime() const {
  const MutexLock lock(mutex_);
  return verdict_.log_sync_time;
}

std::string DiskStallDetector::Problem() const {
  const MutexLock lock(mutex_);
  return verdict_.problem;
}

}  // namespace quorate::cluster
