// StoreContext holds the state that the parts of one ObjectStore share.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/digest.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/child.h"
#include "env/file_system.h"
#include "env/random.h"
#include "git/object/object_id.h"
#include "objects/damage_watch.h"
#include "objects/internal/common/git_child.h"
#include "objects/internal/files/drop_watch.h"
#include "objects/internal/files/dropped_objects.h"
#include "objects/internal/files/inventory_keeper.h"
#include "objects/internal/files/origin.h"
#include "objects/internal/files/unsynced_packs.h"
#include "objects/internal/read/bitmap_loader.h"
#include "objects/internal/read/commit_graphs.h"
#include "objects/internal/read/git_readers.h"
#include "objects/internal/read/loose_objects.h"
#include "objects/internal/read/object_reader.h"
#include "objects/internal/read/recent_objects.h"
#include "objects/internal/store/flush.h"
#include "objects/internal/store/index_guard.h"
#include "objects/internal/store/pack_table.h"
#include "objects/lfs_store.h"
#include "objects/object_store.h"

namespace quorate::objects::internal {

// StagedPacks counts the users of each staged pack, so that a pack in use is not removed. Users are running pushes, of
// which two may have the same pack, and log entries that name the pack. Safe from any thread.
class StagedPacks {
 public:
  // Registers a push that is about to move its pack to staged/. Waits while Discard() removes the same pack of an
  // earlier push.
  void Hold(const Sha256Digest& digest);
  // Ends the hold of a push whose pack a log entry may name. The pack stays until Forget().
  void Leave(const Sha256Digest& digest);
  // Ends the hold of a push whose pack no log entry can name. Calls `remove` if the pack has no other user.
  Status Discard(const Sha256Digest& digest, const std::function<Status()>& remove);
  // Ends the hold of a push whose pack is installed, or was passed to Keep().
  void Release(const Sha256Digest& digest);

  // Notes that a log entry names the pack, or is about to.
  void Keep(const NamedPack& pack);
  // Notes that no log entry needs the staged pack any more, usually because the pack is installed.
  void Forget(const Sha256Digest& digest);
  bool IsNeeded(const Sha256Digest& digest) const;
  // Returns whether a push holds the pack that will have this name once it is installed.
  bool IsHeld(const std::string& installed_name) const;
  // Calls `remove` for each pack that was not kept again since the last call, and then forgets the pack. Spares held
  // packs, and the packs of entries after `applied`.
  Status ForgetOld(Lsn applied, const std::function<Status(const Sha256Digest&)>& remove);

 private:
  void RemoveHolder(const Sha256Digest& digest);  // REQUIRES: mutex_ is held.

  mutable Mutex mutex_;  // The mutex is also held while `remove` runs, which takes no other lock.
  std::map<Sha256Digest, int> holders_;
  // Maps each kept pack to the newest log entry that is known to name it.
  std::map<Sha256Digest, Lsn> named_;
  // The packs of named_ that were there at the last ForgetOld(), and were not kept again since.
  std::set<Sha256Digest> old_;
};

struct StoreContext {
  StoreContext(std::string root_directory, git::ObjectFormat object_format,
               env::FileSystem& file_system, env::ChildLauncher& launcher, env::Random& randomness,
               const ObjectStoreOptions& limits, StoreOwner its_owner = {});

  std::string objects() const { return root + "/objects"; }
  std::string packs() const { return root + "/objects/pack"; }
  std::string incoming() const { return root + "/incoming"; }
  std::string staged() const { return root + "/staged"; }
  std::string git_dir() const { return root + "/git"; }
  // Creates the directories of the store, unless they exist. A store without objects has none.
  Status Prepare();
  // Works like Prepare(), but also creates directories that were lost after an earlier call.
  Status PrepareAgain();
  // Returns the place in which a `git` process finds all objects that were installed before the call. The caller keeps
  // the result until the process has ended. Blocks.
  Result<GitPlace> ForGit();
  // Writes a file into objects/pack/ by a rename, without syncing it.
  Status PlaceFile(const std::string& name, std::string_view bytes);

  std::string StagedPath(const Sha256Digest& digest, std::string_view suffix) const;
  std::string InstalledPath(const Sha256Digest& digest, std::string_view suffix) const;

  const std::string root;
  const git::ObjectFormat format;
  env::FileSystem& files;
  env::ChildLauncher& children;
  env::Random& random;
  const ObjectStoreOptions options;
  const std::shared_ptr<ObjectCache> cache;
  const StoreOwner owner;
  DamageWatch damage{*this, owner};
  InventoryKeeper inventory{objects(), files, owner};
  IndexGuard indexes{*this};
  GitReaders git_readers;
  RecentObjects recent;
  LooseObjects loose;
  PackedObjects packed;
  BitmapLoader bitmaps{packs(), format, packed, *cache};
  CommitGraphs graphs;
  DroppedObjects dropped;
  DropWatch drop_watch;
  Origin origin;
  ObjectReader reader;
  Flush flush;
  UnsyncedPacks unsynced;
  PackTable pack_table{*this};
  // Counts the large fetches since the multi-pack index was renewed. Each walks the objects that the index lacks.
  std::atomic<std::uint64_t> clones{0};
  StagedPacks staged_packs;
  // Counts the PlaceStaged() calls whose new names may not be durable yet.
  std::atomic<int> unsynced_names{0};
  LfsStore lfs{root, files, random, options.inline_bytes_max};

 private:
  Status WriteGitDirectory();

  Mutex prepare_mutex_;  // The mutex is held while directories are created.
  bool prepared_ = false;
  std::atomic<std::uint64_t> placed_{0};  // This counter gives temporary files unique names.
};

}  // namespace quorate::objects::internal
