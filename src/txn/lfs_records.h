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

// A file has such a key while a bucket has its bytes instead of the replicas. The key has no history, so neither
// consumers nor the archive see a file move.
inline constexpr std::string_view kLfsCopyPrefix = "lfs-copy/";

struct LfsFile {
  Sha256Digest id;
  std::uint64_t size = 0;
  std::int64_t added_unix_micros = 0;
  std::uint32_t copy =
      0;  // The number of its copy in the bucket, or 0 if the replicas have the bytes.
  std::string checksums{};  // They let a reader check each block of that copy.

  bool is_in_bucket() const { return copy != 0; }
  friend bool operator==(const LfsFile&, const LfsFile&) = default;
};

std::string LfsFileKey(const Sha256Digest& id);
// Nothing: it is not the key of a file.
std::optional<Sha256Digest> IdOfLfsFileKey(std::string_view key);
std::string LfsCopyKey(const Sha256Digest& id);
std::optional<Sha256Digest> IdOfLfsCopyKey(std::string_view key);
// Returns the value of that key, which is absent for the copy 0.
std::optional<std::string> EncodeLfsCopy(std::uint32_t copy, std::string_view checksums);
// Returns the number of the copy.
Result<std::uint32_t> DecodeLfsCopy(std::optional<std::string_view> value);
// ParseLfsFile() does not set `copy`. These three fail with kCorruption if a record cannot be read.
Result<LfsFile> ParseLfsFile(std::string_view key, std::string_view value);
Result<std::optional<LfsFile>> FindLfsFile(const Snapshot& snapshot, const Sha256Digest& id);
// In the order of the ids, until `visit` fails.
Status ForEachLfsFile(const Snapshot& snapshot, const std::function<Status(const LfsFile&)>& visit);

// Returns whether the repository has the file, and its replicas should have the bytes.
Result<bool> KeepsLfsBytes(const Snapshot& snapshot, const Sha256Digest& id);

// Stages the bytes (objects::LfsReceiver::Finish()) and the record. Changes nothing if the replicas have the file, and
// brings it back to them if it is in the bucket. The transaction conflicts if another one changes the same file meanwhile.
Status StageLfsFile(Transaction& transaction, RepositoryId repository,
                    std::unique_ptr<objects::QuarantinedPack> file, std::int64_t added_unix_micros);
// These transactions conflict in the same way. The first adds the record if that is absent, and replicas then drop the
// bytes. REQUIRES: the bucket has `file.copy`, which is not 0.
Status StageLfsCopy(Transaction& transaction, const LfsFile& file);
Status StageLfsRemoval(Transaction& transaction, const Sha256Digest& id);

}  // namespace quorate::txn
