// InventoryRecord stores the objects::Inventory of one replica in the node's store, which may be on another disk than its files.
//
// The record is local, so no copy of the replica takes it along. docs/formats/objects.md. One thread at a time; calls
// block.
#pragma once

#include <optional>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "env/file_system.h"
#include "kv/store.h"
#include "objects/inventory.h"
#include "txn/snapshot.h"

namespace quorate::cluster {

class InventoryRecord {
 public:
  // Returns the inventory of the replica that has this state, and its files in `root`. Returns
  // nullopt if the replica has no inventory, or if a release that keeps no inventory has changed
  // the replica since.
  static Result<std::optional<objects::Inventory>> Load(const txn::Snapshot& state,
                                                        env::FileSystem& files,
                                                        const std::string& root);
  // Compares the inventory with the files, without opening the replica. Returns whether the replica
  // has a verified inventory. Fails with kCorruption if a file differs. If the replica is open, its
  // housekeeping may have caused the difference.
  static Result<bool> Compare(const txn::Snapshot& state, env::FileSystem& files,
                              const std::string& root);
  static void Erase(StorageId storage_id, kv::WriteBatch& batch);

  // `store` outlives the InventoryRecord.
  InventoryRecord(kv::Store& store, StorageId storage_id)
      : store_(store), storage_id_(storage_id) {}

  Status Save(const objects::Inventory& inventory, Lsn applied, bool sync);

 private:
  kv::Store& store_;
  const StorageId storage_id_;
  std::string saved_;
};

}  // namespace quorate::cluster
