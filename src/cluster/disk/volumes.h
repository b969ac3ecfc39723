// Volumes tracks the mounted file systems that hold a node's data.
//
// An operator may mount a disk, or link to a folder on one, at DATA/db, at DATA/partitions or at
// DATA/partitions/<id>. Each file system is held open from before the node writes to it, so that no
// failed write-back is missed (env/volume.h).
//
// Safe from any thread; calls may block on the disk.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "env/volume.h"

namespace quorate::cluster {

class DiskTimes;

class Volumes {
 public:
  // Both arguments outlive the Volumes. `times`, unless null, learns of the mount points and the
  // syncs.
  explicit Volumes(env::Mounts& mounts, DiskTimes* times = nullptr)
      : mounts_(mounts), times_(times) {}

  Volumes(const Volumes&) = delete;
  Volumes& operator=(const Volumes&) = delete;

  // Adds the file system that holds `path` to the tracked volumes.
  Status Use(const std::string& path);

  // Makes everything durable that was written to the volumes so far. After an error the data may be
  // lost: the system reports it once, and a later call may succeed without having written it.
  Status Sync();

  struct Left {
    std::string path;  // The first path that was used on this volume.
    env::FreeSpace space;
  };
  // Returns the free space of each volume that the system can describe. While one thread asks the
  // system, other threads get the last answer, so that a hung volume blocks only one thread.
  std::vector<Left> GetFreeSpace() const;
  // Returns the paths in use that lie on another file system than the nearest such path above them.
  std::vector<std::string> MountPoints() const;

 private:
  struct Used {
    std::string path;
    std::shared_ptr<env::Volume> volume;
  };
  std::vector<Used> List() const;
  bool IsMountPoint(const std::string& path, std::uint64_t id) const QUORATE_REQUIRES(mutex_);

  env::Mounts& mounts_;
  DiskTimes* const times_;
  mutable Mutex mutex_;
  // This maps each mount point to the id of its volume.
  std::map<std::string, std::uint64_t> mount_points_ QUORATE_GUARDED_BY(mutex_);
  std::vector<Used> used_ QUORATE_GUARDED_BY(mutex_);
  mutable int asking_ QUORATE_GUARDED_BY(mutex_) = 0;
  mutable std::vector<Left> last_left_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
