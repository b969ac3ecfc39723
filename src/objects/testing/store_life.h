// StoreLife: an object store whose process ends at any call to the file system and whose machine
// loses power, with the log that such a store is filled from.
//
// The log is always durable. After each start the store is told what txn/internal/apply/recovery.h tells
// it. For tests of git alone, in one thread.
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

// A pack as clients send it.
struct SentPack {
  std::string bytes;
  git::ObjectId tip;                     // A commit in it.
  std::vector<git::ObjectId> objects{};  // All that is in it, or nothing where no test asks.
};

class StoreLife {
 public:
  explicit StoreLife(ObjectStoreOptions options = {}) : options_(std::move(options)) {
    files_.EndAt(0);
  }

  // Each returns false if the process has ended.

  // A start: what was applied and is not known to be durable is installed again.
  bool Open();
  // A pack arrives and is checked.
  bool Receive(const SentPack& sent);
  bool Persist() { return packs_.back()->Persist().has_value(); }
  // An entry names the pack that arrived last.
  bool Append(const SentPack& sent);
  bool Discard() { return packs_.back()->Discard().has_value(); }
  // Applies the next entry, with the local copy of its pack if there is one.
  bool Apply();
  // Applies what the log has beyond the applied entries.
  bool ApplyAll();
  // All that a push does.
  bool Commit(const SentPack& sent) {
    return Receive(sent) && Persist() && Append(sent) && Apply();
  }
  bool Sync();
  // A git process begins to read the store. It ends at EndRead(), or with the process of the store.
  bool BeginRead();
  // The oldest reader ends. All files were there until now that it may have opened.
  void EndRead();
  // Joins packs, as the node does now and then after a sync.
  bool Repack(bool everything);

  env::PowerCutFiles& files() { return files_; }
  // An entry names a pack with this tip.
  bool IsLogged(const SentPack& sent) const;
  // Why the last pack could not be received or installed.
  const std::string& error() const { return error_; }

  void CutPower(std::size_t names_kept, env::PowerCutFiles::Bytes unsynced_bytes);

  // Starts again and applies all entries. Then each pack of `all` that the log names is there
  // whole, and neither a part of another one nor a temporary file is.
  void CheckIntact(const std::vector<SentPack>& all);
  // Also compares all objects with those of a store that never met a crash, and asks git.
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
  std::vector<std::unique_ptr<QuarantinedPack>> packs_;  // They arrived, and are not applied.
  std::vector<Entry> log_;
  std::size_t applied_ = 0;  // Entries.
  std::size_t durable_ = 0;  // Entries that the store need not be told again.
  Inventory saved_;
  Inventory synced_;  // The oldest one that a power cut may leave.
  std::string error_;
};

}  // namespace quorate::objects
