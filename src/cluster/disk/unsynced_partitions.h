// UnsyncedPartitions remembers partitions that were closed before the file system was synced.
//
// Such a partition has applied entries whose objects a power cut may still take; its record of how
// far they are durable (docs/formats/state.md) is behind. ObjectSyncer brings the record up to date
// with its next sync. If the partition is opened before, this process knows that the objects are in
// place, so that nothing is installed again.
//
// Safe from any thread.
#pragma once

#include <map>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "kv/store.h"

namespace quorate::cluster {

class UnsyncedPartitions {
 public:
  using Applied = std::map<StorageId, Lsn>;

  // `store` outlives it.
  explicit UnsyncedPartitions(kv::Store& store) : store_(store) {}

  UnsyncedPartitions(const UnsyncedPartitions&) = delete;
  UnsyncedPartitions& operator=(const UnsyncedPartitions&) = delete;

  // `storage_id` was closed, and has installed the objects of every entry up to `applied`.
  void Add(StorageId storage_id, Lsn applied);

  // `storage_id` is about to be opened or destroyed: no record of it is written from now on. Returns
  // what Add() was told, or 0.
  Lsn Take(StorageId storage_id);

  // All that are closed now. Taken before a sync, and given to Synced() after it.
  Applied List() const;

  // Records that the objects of `synced` are durable. Blocks.
  Status Synced(const Applied& synced);

 private:
  kv::Store& store_;
  mutable Mutex mutex_;  // Guards applied_, and is held over a write of the record.
  Applied applied_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
