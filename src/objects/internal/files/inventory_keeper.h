// InventoryKeeper keeps the Inventory of an open store in step with its files.
//
// A pack enters the inventory after it has its place, and leaves the saved inventory durably before it is removed. So
// after any crash the folder has each saved pack whose entry is durable. It may have more.
//
// Safe from any thread; calls may block on the disk.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/file_system.h"
#include "objects/fsck.h"
#include "objects/inventory.h"

namespace quorate::objects::internal {

class InventoryKeeper {
 public:
  // `objects` is the object directory. `files` and `owner` must outlive the keeper.
  InventoryKeeper(std::string objects, env::FileSystem& files, const StoreOwner& owner);

  // The functions from AddPack() to SetVerified() change only the inventory in memory.
  Status AddPack(const std::string& name, Lsn entry);
  // Records the pack with the sizes that its files have now. A pack that is already listed keeps its log entry.
  void AdoptPack(const std::string& name);
  Status AdoptInfoFiles();
  void ForgetPack(const std::string& name);
  void ForgetAfter(Lsn durable);
  void ForgetMissingPacks();
  void SetVerified(bool verified);

  bool HasPack(const std::string& name) const;
  bool is_verified() const;

  Status Save(bool sync);
  // Replaces one of kInfoFiles durably, or removes it if `content` is empty. The file's folder must exist.
  Status WriteInfoFile(std::string_view name, std::string_view content);

  // Runs Inventory::Compare(), and reports a difference to the owner as damage.
  Status Compare();
  // Lists the losses that a check of the packs in the folder cannot find: missing packs and indexes, and missing or
  // damaged info files.
  std::vector<Damage> ListLost();
  Inventory Current() const;

 private:
  std::string PathOf(const std::string& pack) const { return objects_ + "/pack/" + pack; }

  const std::string objects_;
  env::FileSystem& files_;
  const StoreOwner& owner_;

  // This mutex orders the saves, and is locked before mutex_. A comparison holds it too, so that no pack is removed
  // meanwhile.
  Mutex saving_;
  mutable Mutex mutex_;
  Inventory inventory_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects::internal
