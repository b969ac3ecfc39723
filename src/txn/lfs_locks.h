// The locks of Git LFS. Each is one key of the partition, named after its path, so a path has one owner on all branches.
// Locks have a history like LFS files (txn/lfs_records.h). docs/formats/state.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "txn/snapshot.h"
#include "txn/transaction.h"

namespace quorate::txn {

inline constexpr std::string_view kLfsLockPrefix = "lfs/lock/";
inline constexpr std::size_t kLfsLockPathBytesMax = kUserKeyBytesMax - kLfsLockPrefix.size();

struct LfsLockOwner {
  std::string user{};  // Empty: the server had no users.
  // When the user was created. It distinguishes a later user of the same name.
  std::int64_t created_unix_micros = 0;

  friend bool operator==(const LfsLockOwner&, const LfsLockOwner&) = default;
};

struct LfsLock {
  std::string path{};
  std::uint64_t id = 0;  // Random, so that a late unlock does not remove the next lock of the path.
  LfsLockOwner owner{};
  std::int64_t locked_unix_micros = 0;

  friend bool operator==(const LfsLock&, const LfsLock&) = default;
};

std::string LfsLockKey(std::string_view path);
// These three fail with kCorruption if a record cannot be read.
Result<LfsLock> ParseLfsLock(std::string_view key, std::string_view value);
Result<std::optional<LfsLock>> FindLfsLock(const Snapshot& snapshot, std::string_view path);
// In the byte order of the paths, from the path `first` on, until `visit` returns false.
Status ForEachLfsLock(const Snapshot& snapshot, const std::function<bool(LfsLock)>& visit,
                      std::string_view first = "");

// The transaction conflicts if the path has a lock when it commits. kInvalidArgument: the path is too long.
Status StageLfsLock(Transaction& transaction, const LfsLock& lock);
// The transaction conflicts unless the path still has this lock when it commits.
Status StageLfsUnlock(Transaction& transaction, const LfsLock& lock);

}  // namespace quorate::txn
