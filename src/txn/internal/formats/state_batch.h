// StateBatch: changes of one partition's state, entry by entry, and a view of the state after they
// are written.
//
// An entry is staged as a whole or not at all: EndEntry() keeps it, DropEntry() takes it back. If
// many entries change a key, only the last value is written. Keys are written in order, because the
// store inserts neighbours much faster than scattered keys.
#pragma once

#include <absl/container/btree_map.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "kv/store.h"
#include "txn/snapshot.h"

namespace quorate::txn::internal {

class StateBatch {
 public:
  // `store` must outlive it. Write the result of Take() before the next use.
  StateBatch(StorageId storage_id, const kv::Reader& store)
      : storage_id_(storage_id), store_(store) {}

  StorageId storage_id() const { return storage_id_; }

  Result<std::optional<std::string>> Get(const std::string& key) const;
  Result<std::optional<RepositoryInfo>> GetRepository(RepositoryId id) const;

  // nullopt deletes the key.
  void Set(std::string key, std::optional<std::string> value);
  // The record of a repository; its references and the like are for DeletePrefix().
  void SetRepository(RepositoryId id, std::optional<RepositoryInfo> info);
  // Get() reflects the deletion until the entry ends. After that the batch must be written before
  // keys with this prefix are read again; see must_flush().
  void DeletePrefix(const std::string& prefix);

  void EndEntry(Position position);
  void DropEntry();

  bool must_flush() const { return must_flush_; }
  // Approximate size of the ended entries. A key counts as often as it was set.
  std::size_t bytes() const { return bytes_; }
  // The last ended entry.
  std::optional<Position> position() const { return position_; }

  // Everything that was ended, with the applied position. Empties the batch.
  kv::WriteBatch Take();
  // Returns the current state of the repository that the last Take() changed last, or null if there
  // is none or it was deleted.
  std::shared_ptr<const RepositoryInfo> repository() const { return repository_; }

 private:
  using Changes = absl::btree_map<std::string, std::optional<std::string>>;
  using Repositories = absl::btree_map<RepositoryId, std::optional<RepositoryInfo>>;

  static void MoveTo(kv::WriteBatch& batch, Changes& changes);

  const StorageId storage_id_;
  const kv::Reader& store_;
  // Changes of the ended entries: those before a range delete, the range delete, then the rest.
  kv::WriteBatch first_;
  Changes ended_;
  Repositories ended_repositories_;  // Written once, however many entries change them.
  std::size_t bytes_ = 0;
  Changes entry_;  // Changes of the entry that is being staged.
  Repositories entry_repositories_;
  std::vector<std::string> entry_deleted_;  // Deleted prefixes. Keys in entry_ are newer.
  std::optional<Position> position_;
  bool must_flush_ = false;
  std::shared_ptr<const RepositoryInfo> repository_;  // The store has it like this.
};

}  // namespace quorate::txn::internal
