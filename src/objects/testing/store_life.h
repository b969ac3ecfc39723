// StoreLife simulates an object store whose process can end at any call to the file system, and whose machine can lose
// power. It also keeps the log that fills the store.
//
// The log is always durable. After each start, StoreLife makes the same calls to the store as
// txn/internal/apply/recovery.h. It tests this module alone, in one thread.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "env/posix/child.h"
#include "env/posix/file_system.h"
#include "env/testing/power_cut_files.h"
#include "env/testing/temporary_folder.h"
#include "objects/object_store.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects {

// SentPack is a pack as a client sends it.
struct SentPack {
  std::string bytes;
  git::ObjectId tip;  // A commit in the pack.
  // All objects of the pack. The list is empty if no test needs it.
  std::vector<git::ObjectId> objects{};
};

class StoreLife {
 public:
  explicit StoreLife(ObjectStoreOptions options = {}) : options_(std::move(options)) {
    files_.EndAt(0);
  }

  // Each of the following steps returns false if the process has ended.

  // Starts the store, and installs again the applied entries that are not known to be durable.
  bool Open();
  // Receives and checks a pack.
  bool Receive(const SentPack& sent);
  bool Persist() { return packs_.back()->Persist().has_value(); }
  // Appends a log entry that names the pack that arrived last.
  bool Append(const SentPack& sent);
  bool Discard() { return packs_.back()->Discard().has_value(); }
  // Applies the next entry, with the local copy of its pack if there is one.
  bool Apply();
  // Applies what the log has beyond the applied entries.
  bool ApplyAll();
  // Runs all steps of a push.
  bool Commit(const SentPack& sent) {
    return Receive(sent) && Persist() && Append(sent) && Apply();
  }
  bool Sync();
  // Begins a simulated `git` process that reads the store. It ends at EndRead(), or with the process of the store.
  bool BeginRead();
  // Ends the oldest reader, and checks that all files that it may have opened still exist.
  void EndRead();
  // Repacks the store, as the node does now and then after a sync.
  bool Repack(bool everything);

  env::PowerCutFiles& files() { return files_; }
  // Returns whether a log entry names a pack with the tip of `sent`.
  bool IsLogged(const SentPack& sent) const;
  // Returns the reason why the last pack could not be received or installed.
  const std::string& error() const { return error_; }

  void CutPower(std::size_t names_kept, env::PowerCutFiles::Bytes unsynced_bytes);

  // Starts the store again and applies all entries. Then checks that each pack of `all` that the log names is complete,
  // and that the store has neither a part of another pack nor a temporary file.
  void CheckIntact(const std::vector<SentPack>& all);
  // Works like CheckIntact(), and also compares all objects with those of a store that never crashed, and has Git check
  // them.
  void CheckExactly(const std::vector<SentPack>& all);

 private:
  struct Entry {
    PackRecord record;
    git::ObjectId tip;
  };

  // `entry` counts from 0, its position in the log from 1.
  bool Installed(std::size_t entry, std::unique_ptr<QuarantinedPack> local);
  std::vector<std::string> Names(const std::string& part) const;
  void CheckPackFiles() const;
  void CheckIndexedPacks() const;
  std::string ObjectsOfTheLog(git::GitRepo& repo, const std::vector<SentPack>& all);

  const ObjectStoreOptions options_;
  const env::TemporaryFolder folder_;
  const std::string root_ = folder_.path() + "/1";
  mutable env::PosixFileSystem posix_;
  env::PowerCutFiles files_{posix_, folder_.path()};
  env::PosixChildLauncher children_;
  SharedRandom random_;
  struct Reader {
    ObjectStore::GitHold hold;
    std::vector<std::string> files;
  };

  std::unique_ptr<ObjectStore> store_;
  std::deque<Reader> readers_;
  // The packs that have arrived and are not applied.
  std::vector<std::unique_ptr<QuarantinedPack>> packs_;
  std::vector<Entry> log_;
  std::size_t applied_ = 0;  // The number of applied entries.
  std::size_t durable_ = 0;  // The number of entries that a start need not install again.
  Inventory saved_;
  Inventory synced_;  // The oldest inventory that a power cut may leave.
  std::string error_;
};

}  // namespace quorate::objects
