// Origin records the partition and the log entry with whose objects a fork began.
//
// A fork hard-links the packs of its origin. These packs also have objects that no reference of the fork reaches, the
// inherited objects. The fork's first log entry that drops objects drops all of them. Until then a client may fetch
// only the objects of references.
//
// Safe from any thread.
#pragma once

#include <atomic>
#include <string>
#include <utility>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/file_system.h"
#include "objects/internal/files/inventory_keeper.h"

namespace quorate::objects::internal {

class Origin {
 public:
  // `path` names the file of the record. Its directory must exist when the record is written.
  Origin(std::string path, env::FileSystem& files, InventoryKeeper& inventory)
      : path_(std::move(path)), files_(files), inventory_(inventory) {}

  // Reads the file, if there is one. Fails with kCorruption if it is malformed.
  Status Load();

  // Records the origin durably. Call it after the objects are linked and durable.
  Status Set(PartitionId partition, Lsn lsn);
  // Returns whether Set() has succeeded with these arguments. Does not wait for the disk.
  bool Is(PartitionId partition, Lsn lsn) const;
  PartitionId partition() const;

  bool has_inherited_objects() const { return has_inherited_objects_; }
  void SetClean();
  // Writes what SetClean() has changed, durably.
  Status Save();

 private:
  Status Write(PartitionId partition, Lsn lsn) QUORATE_REQUIRES(writing_);

  const std::string path_;
  env::FileSystem& files_;
  InventoryKeeper& inventory_;

  std::atomic<bool> has_inherited_objects_{false};
  std::atomic<bool> changed_{false};
  Mutex writing_;        // This mutex is locked before mutex_.
  mutable Mutex mutex_;  // Guards what follows.
  PartitionId partition_ QUORATE_GUARDED_BY(mutex_);
  Lsn lsn_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects::internal
