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
#include "git/object/lfs_pointer.h"

namespace quorate::txn {
namespace {

constexpr std::size_t kLfsFileRecordBytes = 8 + 8;

}  // namespace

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
  return std::optional(QUORATE_TRY(ParseLfsFile(key, *value)));
}

Status ForEachLfsFile(const Snapshot& snapshot,
                      const std::function<Status(const LfsFile&)>& visit) {
  Status visited;
  QUORATE_TRY(
      snapshot.ForEachKey(kLfsFilePrefix, [&](std::string_view key, std::string_view value) {
        const Result<LfsFile> file = ParseLfsFile(key, value);
        visited = file ? visit(*file) : Status(file.error());
        return static_cast<bool>(visited);
      }));
  return visited;
}

Status StageLfsFile(Transaction& transaction, RepositoryId repository,
                    std::unique_ptr<objects::QuarantinedPack> file,
                    std::int64_t added_unix_micros) {
  std::string key = LfsFileKey(file->record().digest);
  if (QUORATE_TRY(transaction.FindKey(key))) {
    return Ok();
  }
  std::string value;
  AppendBigEndian64(value, file->record().size);
  AppendBigEndian64(value, static_cast<std::uint64_t>(added_unix_micros));
  QUORATE_TRY(transaction.StagePack(repository, std::move(file)));
  return transaction.StageKey(std::move(key), std::nullopt, std::move(value));
}

Status StageLfsRemoval(Transaction& transaction, const Sha256Digest& id) {
  return transaction.StageKey(LfsFileKey(id), std::nullopt, std::nullopt);
}

}  // namespace quorate::txn
