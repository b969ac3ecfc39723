// DroppedObjects lists the objects that a log entry has removed, although their bytes are still in some pack.
//
// Readers do not find these objects. So every replica refuses a push that builds on them, whether or not its
// housekeeping has erased them. An object that is pushed again leaves the list. The file reflects the newest flush, and
// the redo repeats later changes from the log, as it does for packs. See docs/formats/objects.md.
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
  // `path` names the file of the list. Its directory must exist when Save() is called.
  DroppedObjects(std::string path, git::ObjectFormat format, env::FileSystem& files,
                 InventoryKeeper& inventory)
      : path_(std::move(path)),
        format_(format),
        files_(files),
        inventory_(inventory),
        names_(format) {}

  // Reads the file, if there is one. Fails with kCorruption if it is malformed.
  Status Load();

  bool any() const { return any_; }
  bool Contains(const git::ObjectId& id) const;
  // Returns the raw ids of the dropped objects, sorted and concatenated.
  std::string Names() const;
  // Returns the newest log entry that has removed objects.
  Lsn newest() const;

  // Adds the objects that the log entry `lsn` removes. `names` has their raw ids, sorted and concatenated.
  void Add(Lsn lsn, std::string_view names);
  // Takes an object off the list, because a pack has brought it again.
  void Return(const git::ObjectId& id);
  // Empties the list, unless an entry after `newest` has removed objects. Call it when no file has any object that the
  // entries up to `newest` have removed.
  void Forget(Lsn newest);

  // Writes the list durably, if it has changed.
  Status Save();

 private:
  const std::string path_;
  const git::ObjectFormat format_;
  env::FileSystem& files_;
  InventoryKeeper& inventory_;

  // This mutex is held while the file is written, so that the newest state is written last.
  Mutex saving_;
  std::atomic<bool> any_{false};
  mutable std::shared_mutex mutex_;  // Guards what follows.
  NameSet names_;
  std::set<std::string, std::less<>> returned_;  // The ids in names_ that a pack has brought again.
  Lsn newest_;
  bool changed_ = false;
};

}  // namespace quorate::objects::internal
