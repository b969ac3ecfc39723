// DroppedObjects: objects that an entry of the log has removed, although their bytes are still in some pack.
//
// Readers do not find them. So every replica refuses what builds on them, however far its housekeeping is. One that is
// pushed again is an object like any other. The file is as old as the newest flush; a start redoes what came later
// from the log, as with packs. docs/formats/objects.md.
//
// Safe from any thread.
#pragma once

#include <atomic>
#include <mutex>
#include <set>
#include <shared_mutex>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/file_system.h"
#include "git/object/object_id.h"
#include "objects/internal/common/name_set.h"
#include "objects/internal/files/inventory_keeper.h"

namespace quorate::objects::internal {

class DroppedObjects {
 public:
  // `path` is that of the file, whose directory exists when Save() is called.
  DroppedObjects(std::string path, git::ObjectFormat format, env::FileSystem& files,
                 InventoryKeeper& inventory)
      : path_(std::move(path)),
        format_(format),
        files_(files),
        inventory_(inventory),
        names_(format) {}

  // kCorruption: the file cannot be read.
  Status Load();

  bool any() const { return any_; }
  bool Contains(const git::ObjectId& id) const;
  // Raw, in order.
  std::string Names() const;
  // The newest entry that has removed any.
  Lsn newest() const;

  // The entry `lsn` removes these: raw names, in order.
  void Add(Lsn lsn, std::string_view names);
  // A pack has brought it again.
  void Return(const git::ObjectId& id);
  // No file has any of those that entries up to `newest` have removed.
  void Forget(Lsn newest);

  // Writes what has changed, durably.
  Status Save();

 private:
  const std::string path_;
  const git::ObjectFormat format_;
  env::FileSystem& files_;
  InventoryKeeper& inventory_;

  Mutex saving_;  // Held while the file is written, so that the newest state is the last one.
  std::atomic<bool> any_{false};
  mutable std::shared_mutex mutex_;  // Guards what follows.
  NameSet names_;
  std::set<std::string, std::less<>> returned_;  // Of names_.
  Lsn newest_;
  bool changed_ = false;
};

}  // namespace quorate::objects::internal
