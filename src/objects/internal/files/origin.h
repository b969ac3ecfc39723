// Origin: with which objects of another repository a fork began.
//
// A fork links the packs of its origin. These also have objects that no reference of the fork reaches: inherited objects. The
// first entry that drops objects here drops them all. Until then nobody may fetch an object that is not a reference's.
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
  // `path` is that of the file, whose directory exists when anything is written.
  Origin(std::string path, env::FileSystem& files, InventoryKeeper& inventory)
      : path_(std::move(path)), files_(files), inventory_(inventory) {}

  // kCorruption: the file cannot be read.
  Status Load();

  // The objects are linked and durable. So is this record when it returns Ok.
  Status Set(PartitionId partition, Lsn lsn);
  // Whether Set() has succeeded with these. It does not wait for the disk.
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
  Mutex writing_;        // Locked before mutex_.
  mutable Mutex mutex_;  // Guards what follows.
  PartitionId partition_ QUORATE_GUARDED_BY(mutex_);
  Lsn lsn_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects::internal
