// The records of Git LFS: files and locks. They are keys of the partition that begin with kLfsKeyPrefix. Unlike other
// keys they have a history (Snapshot::LfsEventsOf()), so consumers and the archive see them change. They leave the ref
// version alone. docs/formats/state.md.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/digest.h"
#include "base/ids.h"
#include "base/result.h"
#include "objects/pack_installer.h"
#include "txn/snapshot.h"
#include "txn/transaction.h"

namespace quorate::txn {

inline constexpr std::string_view kLfsKeyPrefix = "lfs/";
inline constexpr std::string_view kLfsFilePrefix = "lfs/file/";

struct LfsFile {
  Sha256Digest id;
  std::uint64_t size = 0;
  std::int64_t added_unix_micros = 0;

  friend bool operator==(const LfsFile&, const LfsFile&) = default;
};

std::string LfsFileKey(const Sha256Digest& id);
// Nothing: it is not the key of a file.
std::optional<Sha256Digest> IdOfLfsFileKey(std::string_view key);
// These three fail with kCorruption if a record cannot be read.
Result<LfsFile> ParseLfsFile(std::string_view key, std::string_view value);
Result<std::optional<LfsFile>> FindLfsFile(const Snapshot& snapshot, const Sha256Digest& id);
// In the order of the ids, until `visit` fails.
Status ForEachLfsFile(const Snapshot& snapshot, const std::function<Status(const LfsFile&)>& visit);

// Stages the bytes (objects::LfsReceiver::Finish()) and the record. Changes nothing if the snapshot has the file. The
// transaction conflicts if another one adds or removes the same file meanwhile.
Status StageLfsFile(Transaction& transaction, RepositoryId repository,
                    std::unique_ptr<objects::QuarantinedPack> file, std::int64_t added_unix_micros);
// The transaction conflicts in the same way.
Status StageLfsRemoval(Transaction& transaction, const Sha256Digest& id);

}  // namespace quorate::txn
