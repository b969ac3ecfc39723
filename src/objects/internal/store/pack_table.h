// PackTable knows which packs of a store the log may still name, and which ones a repack has replaced. It removes a replaced
// pack once no reader uses it. A push, the log or a repack can bring a pack of the same name again at any time, so one mutex
// orders all of them.
//
// The table is not stored. After a crash, replaced packs are ordinary ones until the next repack. Safe from any thread.
// Calls that return a Status block on the disk.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "objects/internal/files/pack_files.h"

namespace quorate::objects::internal {

struct StoreContext;

class PackTable {
 public:
  explicit PackTable(StoreContext& context) : context_(context) {}

  // Notes that `entry` installs the pack. Until the entry's objects are durable, the log may have to install it again, so the
  // files must stay. Call it before the files take the name, because an older pack of this name may be about to be removed.
  void NoteInstalled(const std::string& pack, Lsn entry);
  // Keeps the pack until the objects of `entry`, which also names it, are durable. Returns false if the pack was replaced
  // before, and waits for its removal.
  bool KeepFor(const std::string& pack, Lsn entry);
  // Cancels the removal of an older pack whose name a repack is about to use.
  void Revive(const std::string& pack);

  // Adds a new pack to the inventory, unless it was replaced.
  Status AddToInventory(const std::string& pack, Lsn entry);
  // Adds all packs of the folder to the inventory, except those that were replaced.
  Status AdoptPacks();

  // Returns the names of the replaced packs. A hold that is taken now does not keep them.
  std::set<std::string> ListRetired() const;
  void EraseRetired(std::vector<PackFile>& packs) const;
  // Erases from `packs` those of entries after `durable`, which the redo may have to install again.
  void EraseNamedByLog(std::vector<PackFile>& packs, Lsn durable);

  // Takes replaced packs out of the inventory, and schedules their removal.
  Status Retire(const std::vector<PackFile>& packs);
  // Removes the replaced packs that no process reads any more.
  Status RemoveRetired();
  // Removes the files that a killed process has left of a replaced pack.
  Status FinishRemoval(const std::string& directory, const std::string& pack);

 private:
  Status RemoveReplaced(const std::string& path) QUORATE_REQUIRES(mutex_);

  StoreContext& context_;
  mutable Mutex mutex_;
  std::map<std::string, Lsn> installed_ QUORATE_GUARDED_BY(mutex_);  // Packs that the log may name.
  std::set<std::string> retired_ QUORATE_GUARDED_BY(mutex_);  // Packs that wait for their removal.
};

}  // namespace quorate::objects::internal
