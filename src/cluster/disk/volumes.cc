#include "cluster/disk/volumes.h"

#include <algorithm>
#include <filesystem>
#include <utility>

namespace quorate::cluster {

Status Volumes::Use(const std::string& path) {
  std::unique_ptr<env::Volume> volume = QUORATE_TRY(mounts_.OpenVolume(path));
  const MutexLock lock(mutex_);
  if (IsMountPoint(path, volume->id())) {
    mount_points_[path] = volume->id();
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
    QUORATE_TRY(used.volume->Sync());
  }
  return Ok();
}

std::vector<Volumes::Left> Volumes::GetFreeSpace() const {
  std::vector<Left> left;
  for (const Used& used : List()) {
    if (const Result<env::FreeSpace> space = used.volume->GetFreeSpace()) {
      left.push_back({.path = used.path, .space = *space});
    }
  }
  return left;
}

std::vector<Volumes::Used> Volumes::List() const {
  const MutexLock lock(mutex_);
  return used_;
}

}  // namespace quorate::cluster
