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
  // `objects` is the object directory. `files` and `owner` outlive it.
  InventoryKeeper(std::string objects, env::FileSystem& files, const StoreOwner& owner);

  // These change only the inventory in memory.
  Status AddPack(const std::string& name, Lsn entry);
  // Takes the sizes that the files have now. A known pack keeps its entry.
  void AdoptPack(const std::string& name);
  Status AdoptInfoFiles();
  void ForgetPack(const std::string& name);
  void ForgetAfter(Lsn durable);
  void ForgetMissingPacks();
  void SetVerified(bool verified);

  bool HasPack(const std::string& name) const;
  bool is_verified() const;

  Status Save(bool sync);
  // Replaces one of kInfoFiles durably, or removes it if `content` is empty. Its folder exists.
  Status WriteInfoFile(std::string_view name, std::string_view content);

  // Inventory::Compare(). The owner hears of a difference.
  Status Compare();
  // The differences that a check of the packs in the folder cannot find.
  std::vector<Damage> ListLost();
  Inventory Current() const;

 private:
  std::string PathOf(const std::string& pack) const { return objects_ + "/pack/" + pack; }

  const std::string objects_;
  env::FileSystem& files_;
  const StoreOwner& owner_;

  // Orders the saves, and is locked first. A comparison holds it too, so that no pack is removed meanwhile.
  Mutex saving_;
  mutable Mutex mutex_;
  Inventory inventory_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects::internal
