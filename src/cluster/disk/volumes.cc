#include "cluster/disk/volumes.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include "cluster/disk/disk_times.h"

namespace quorate::cluster {

Status Volumes::Use(const std::string& path) {
  std::unique_ptr<env::Volume> volume = QUORATE_TRY(mounts_.OpenVolume(path));
  const MutexLock lock(mutex_);
  if (IsMountPoint(path, volume->id())) {
    mount_points_[path] = volume->id();
    if (times_ != nullptr) {
      times_->NoteMount(path);
    }
  }
  const bool known = std::ranges::any_of(
      used_, [&volume](const Used& used) { return used.volume->id() == volume->id(); });
  if (!known) {
    used_.push_back({.path = path, .volume = std::move(volume)});
  }
  return Ok();
}

bool Volumes::IsMountPoint(const std::string& path, std::uint64_t id) const {
  for (std::filesystem::path above = path; above.has_relative_path();) {
    above = above.parent_path();
    if (const auto found = mount_points_.find(above.string()); found != mount_points_.end()) {
      return found->second != id;
    }
  }
  return true;
}

std::vector<std::string> Volumes::MountPoints() const {
  std::vector<std::string> paths;
  const MutexLock lock(mutex_);
  paths.reserve(mount_points_.size());
  for (const auto& [path, id] : mount_points_) {
    paths.push_back(path);
  }
  return paths;
}

Status Volumes::Sync() {
  for (const Used& used : List()) {
    std::optional<DiskTimes::Operation> timed;
    if (times_ != nullptr) {
      timed.emplace(*times_, used.path, DiskWork::kSyncOfAll);
    }
    QUORATE_TRY(used.volume->Sync());
  }
  return Ok();
}

std::vector<Volumes::Left> Volumes::GetFreeSpace() const {
  {
    const MutexLock lock(mutex_);
    if (asking_ > 0 && !last_left_.empty()) {
      return last_left_;
    }
    ++asking_;
  }
  std::vector<Left> left;
  for (const Used& used : List()) {
    if (const Result<env::FreeSpace> space = used.volume->GetFreeSpace()) {
      left.push_back({.path = used.path, .space = *space});
    }
  }
  const MutexLock lock(mutex_);
  --asking_;
  last_left_ = left;
  return left;
}

std::vector<Volumes::Used> Volumes::List() const {
  const MutexLock lock(mutex_);
  return used_;
}

}  // namespace quorate::cluster
