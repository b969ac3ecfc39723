// UnsyncedPartitions remembers partitions that were closed before the file system was synced.
//
// Such a partition has applied entries whose objects may still be lost in a power cut. Its record
// of how far they are durable (docs/formats/state.md) is out of date. ObjectSyncer brings the
// record up to date with its next sync. If the partition is opened before, this process knows that
// the objects are in place, so that nothing is installed again.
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

  // `store` outlives the UnsyncedPartitions.
  explicit UnsyncedPartitions(kv::Store& store) : store_(store) {}

  UnsyncedPartitions(const UnsyncedPartitions&) = delete;
  UnsyncedPartitions& operator=(const UnsyncedPartitions&) = delete;

  // Notes that the replica `storage_id` was closed, and has installed the objects of every entry up
  // to `applied`.
  void Add(StorageId storage_id, Lsn applied);

  // Forgets the replica `storage_id`, which is about to be opened or destroyed, so that no record
  // of it is written from now on. Returns the position that Add() was given, or 0.
  Lsn Take(StorageId storage_id);

  // Returns all unsynced partitions that are closed now. Take the list before a sync, and pass it
  // to Synced() afterwards.
  Applied List() const;

  // Records that the objects of `synced` are durable. Blocks.
  Status Synced(const Applied& synced);

 private:
  kv::Store& store_;
  mutable Mutex mutex_;  // The mutex guards applied_, and is held during a write of the record.
  Applied applied_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
