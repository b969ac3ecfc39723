#include "cluster/disk/volumes.h"

#include <algorithm>
#include <utility>

namespace quorate::cluster {

Status Volumes::Use(const std::string& path) {
  std::unique_ptr<env::Volume> volume = QUORATE_TRY(mounts_.OpenVolume(path));
  const MutexLock lock(mutex_);
  const bool known = std::ranges::any_of(
      used_, [&volume](const Used& used) { return used.volume->id() == volume->id(); });
  if (!known) {
    used_.push_back({.path = path, .volume = std::move(volume)});
  }
  return Ok();
}

Status Volumes::Sync() {
  for (const Used& used : List()) {
    QUORATE_TRY(used.volume->Sync());
  }
  return Ok();
}

std::vector<Volumes::Left> Volumes::RoomLeft() const {
  std::vector<Left> left;
  for (const Used& used : List()) {
    if (const Result<env::Room> room = used.volume->RoomLeft()) {
      left.push_back({.path = used.path, .room = *room});
    }
  }
  return left;
}

std::vector<Volumes::Used> Volumes::List() const {
  const MutexLock lock(mutex_);
  return used_;
}

}  // namespace quorate::cluster
