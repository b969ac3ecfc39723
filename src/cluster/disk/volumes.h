// Volumes: the mounted file systems that hold a node's data.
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

class Volumes {
 public:
  // `mounts` outlives it.
  explicit Volumes(env::Mounts& mounts) : mounts_(mounts) {}

  Volumes(const Volumes&) = delete;
  Volumes& operator=(const Volumes&) = delete;

  // From now on the file system that holds `path` is one of them.
  Status Use(const std::string& path);

  // Makes everything durable that was written to them so far. After an error the data may be lost:
  // the system reports it once, and a later call may succeed without having written it.
  Status Sync();

  struct Left {
    std::string path;  // The first path that was used on this volume.
    env::FreeSpace space;
  };
  // Volumes that the system cannot describe are left out.
  std::vector<Left> GetFreeSpace() const;
  // The paths in use that lie on another file system than the nearest one above them.
  std::vector<std::string> MountPoints() const;

 private:
  struct Used {
    std::string path;
    std::shared_ptr<env::Volume> volume;
  };
  std::vector<Used> List() const;
  bool IsMountPoint(const std::string& path, std::uint64_t id) const QUORATE_REQUIRES(mutex_);

  env::Mounts& mounts_;
  mutable Mutex mutex_;
  std::map<std::string, std::uint64_t> mount_points_
      QUORATE_GUARDED_BY(mutex_);  // With the ids of their volumes.
  std::vector<Used> used_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
