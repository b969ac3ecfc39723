#include "cluster/disk/unsynced_partitions.h"

#include <utility>

#include "txn/transaction_manager.h"

namespace quorate::cluster {

void UnsyncedPartitions::Add(StorageId storage_id, Lsn applied) {
  const MutexLock lock(mutex_);
  applied_.insert_or_assign(storage_id, applied);
}

Lsn UnsyncedPartitions::Take(StorageId storage_id) {
  const MutexLock lock(mutex_);
  const auto found = applied_.extract(storage_id);
  return found ? found.mapped() : Lsn{};
}

UnsyncedPartitions::Applied UnsyncedPartitions::List() const {
  const MutexLock lock(mutex_);
  return applied_;
}

// One that was opened since keeps its own record, which must not go back. One that was closed again
// has applied more than this sync covered.
Status UnsyncedPartitions::Synced(const Applied& synced) {
  const MutexLock lock(mutex_);
  kv::WriteBatch records;
  for (const auto& [storage_id, applied] : synced) {
    const auto found = applied_.find(storage_id);
    if (found != applied_.end() && found->second == applied) {
      txn::RecordObjectsDurable(storage_id, applied, records);
      applied_.erase(found);
    }
  }
  return records.empty() ? Ok() : store_.Write(std::move(records), {.sync = false});
}

}  // namespace quorate::cluster
