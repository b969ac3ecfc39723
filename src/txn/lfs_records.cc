#include "txn/lfs_records.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "git/object/lfs_pointer.h"

namespace quorate::txn {
namespace {

constexpr std::size_t kLfsFileRecordBytes = 8 + 8;

Status StageLfsRecord(Transaction& transaction, const LfsFile& file) {
  std::string key = LfsFileKey(file.id);
  if (QUORATE_TRY(transaction.FindKey(key))) {
    return Ok();
  }
  std::string value;
  AppendBigEndian64(value, file.size);
  AppendBigEndian64(value, static_cast<std::uint64_t>(file.added_unix_micros));
  return transaction.StageKey(std::move(key), std::nullopt, std::move(value));
}

// The read makes the transaction conflict with a move to the bucket.
Status StageNoLfsCopy(Transaction& transaction, const Sha256Digest& id) {
  return QUORATE_TRY(transaction.FindKey(LfsCopyKey(id)))
             ? transaction.StageKey(LfsCopyKey(id), std::nullopt, std::nullopt)
             : Ok();
}

Result<LfsFile> WithLfsCopy(const Snapshot& snapshot, Result<LfsFile> file) {
  QUORATE_TRY(file);
  const std::optional<std::string> value = QUORATE_TRY(snapshot.FindKey(LfsCopyKey(file->id)));
  file->copy = QUORATE_TRY(DecodeLfsCopy(value));
  file->checksums = value ? value->substr(sizeof file->copy) : std::string();
  return file;
}

}  // namespace

std::string LfsCopyKey(const Sha256Digest& id) {
  return std::string(kLfsCopyPrefix) + id.ToHex();
}

std::optional<Sha256Digest> IdOfLfsCopyKey(std::string_view key) {
  return key.starts_with(kLfsCopyPrefix) ? git::ParseLfsId(key.substr(kLfsCopyPrefix.size()))
                                         : std::nullopt;
}

std::optional<std::string> EncodeLfsCopy(std::uint32_t copy, std::string_view checksums) {
  std::string value;
  AppendBigEndian32(value, copy);
  value += checksums;
  return copy == 0 ? std::nullopt : std::optional(value);
}

Result<std::uint32_t> DecodeLfsCopy(std::optional<std::string_view> value) {
  if (value && value->size() < sizeof(std::uint32_t)) {
    return Error(Code::kCorruption, "the record of an LFS file's copy is not readable");
  }
  return value ? ReadBigEndian32(*value) : 0;
}

std::string LfsFileKey(const Sha256Digest& id) {
  return std::string(kLfsFilePrefix) + id.ToHex();
}

std::optional<Sha256Digest> IdOfLfsFileKey(std::string_view key) {
  return key.starts_with(kLfsFilePrefix) ? git::ParseLfsId(key.substr(kLfsFilePrefix.size()))
                                         : std::nullopt;
}

Result<LfsFile> ParseLfsFile(std::string_view key, std::string_view value) {
  const std::optional<Sha256Digest> id = IdOfLfsFileKey(key);
  if (!id || value.size() != kLfsFileRecordBytes) {
    return Error(Code::kCorruption, "the record of an LFS file is not readable");
  }
  return LfsFile{.id = *id,
                 .size = ReadBigEndian64(value),
                 .added_unix_micros = static_cast<std::int64_t>(ReadBigEndian64(value.substr(8)))};
}

Result<std::optional<LfsFile>> FindLfsFile(const Snapshot& snapshot, const Sha256Digest& id) {
  const std::string key = LfsFileKey(id);
  const std::optional<std::string> value = QUORATE_TRY(snapshot.FindKey(key));
  if (!value) {
    return std::optional<LfsFile>();
  }
  return std::optional(QUORATE_TRY(WithLfsCopy(snapshot, ParseLfsFile(key, *value))));
}

Result<bool> KeepsLfsBytes(const Snapshot& snapshot, const Sha256Digest& id) {
  const std::optional<LfsFile> file = QUORATE_TRY(FindLfsFile(snapshot, id));
  return file && !file->is_in_bucket();
}

Status ForEachLfsFile(const Snapshot& snapshot,
                      const std::function<Status(const LfsFile&)>& visit) {
  bool has_copies = false;
  QUORATE_TRY(
      snapshot.ForEachKey(kLfsCopyPrefix, [&has_copies](std::string_view, std::string_view) {
        has_copies = true;
        return false;
      }));
  Status visited;
  QUORATE_TRY(
      snapshot.ForEachKey(kLfsFilePrefix, [&](std::string_view key, std::string_view value) {
        const Result<LfsFile> file =
            has_copies ? WithLfsCopy(snapshot, ParseLfsFile(key, value)) : ParseLfsFile(key, value);
        visited = file ? visit(*file) : Status(file.error());
        return static_cast<bool>(visited);
      }));
  return visited;
}

Status StageLfsFile(Transaction& transaction, RepositoryId repository,
                    std::unique_ptr<objects::QuarantinedPack> file,
                    std::int64_t added_unix_micros) {
  const LfsFile record{.id = file->record().digest,
                       .size = file->record().size,
                       .added_unix_micros = added_unix_micros};
  if (QUORATE_TRY(transaction.FindKey(LfsFileKey(record.id))) &&
      !QUORATE_TRY(transaction.FindKey(LfsCopyKey(record.id)))) {
    return Ok();
  }
  QUORATE_TRY(transaction.StagePack(repository, std::move(file)));
  QUORATE_TRY(StageNoLfsCopy(transaction, record.id));
  return StageLfsRecord(transaction, record);
}

Status StageLfsCopy(Transaction& transaction, const LfsFile& file) {
  QUORATE_CHECK(file.is_in_bucket());
  QUORATE_TRY(StageLfsRecord(transaction, file));
  return transaction.StageKey(LfsCopyKey(file.id), std::nullopt,
                              EncodeLfsCopy(file.copy, file.checksums));
}

Status StageLfsRemoval(Transaction& transaction, const Sha256Digest& id) {
  QUORATE_TRY(StageNoLfsCopy(transaction, id));
  return transaction.StageKey(LfsFileKey(id), std::nullopt, std::nullopt);
}

}  // namespace quorate::txn
