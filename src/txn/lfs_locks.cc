#include "txn/lfs_locks.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"

namespace quorate::txn {
namespace {

constexpr std::size_t kLockNumbersBytes = 8 + 8 + 8;

std::string EncodeLfsLock(const LfsLock& lock) {
  std::string value;
  AppendBigEndian64(value, lock.id);
  AppendBigEndian64(value, static_cast<std::uint64_t>(lock.locked_unix_micros));
  AppendBigEndian64(value, static_cast<std::uint64_t>(lock.owner.created_unix_micros));
  return value + lock.owner.user;
}

}  // namespace

std::string LfsLockKey(std::string_view path) {
  return std::string(kLfsLockPrefix).append(path);
}

Result<LfsLock> ParseLfsLock(std::string_view key, std::string_view value) {
  if (!key.starts_with(kLfsLockPrefix) || value.size() < kLockNumbersBytes) {
    return Error(Code::kCorruption, "the record of an LFS lock is not readable");
  }
  const auto time_at = [value](std::size_t offset) {
    return static_cast<std::int64_t>(ReadBigEndian64(value.substr(offset)));
  };
  return LfsLock{.path = std::string(key.substr(kLfsLockPrefix.size())),
                 .id = ReadBigEndian64(value),
                 .owner = {.user = std::string(value.substr(kLockNumbersBytes)),
                           .created_unix_micros = time_at(16)},
                 .locked_unix_micros = time_at(8)};
}

Result<std::optional<LfsLock>> FindLfsLock(const Snapshot& snapshot, std::string_view path) {
  const std::string key = LfsLockKey(path);
  const std::optional<std::string> value = QUORATE_TRY(snapshot.FindKey(key));
  if (!value) {
    return std::optional<LfsLock>();
  }
  return std::optional(QUORATE_TRY(ParseLfsLock(key, *value)));
}

Status ForEachLfsLock(const Snapshot& snapshot, const std::function<bool(LfsLock)>& visit,
                      std::string_view first) {
  Status parsed;
  QUORATE_TRY(snapshot.ForEachKey(
      kLfsLockPrefix,
      [&](std::string_view key, std::string_view value) {
        Result<LfsLock> lock = ParseLfsLock(key, value);
        if (!lock) {
          parsed = lock.error();
          return false;
        }
        return visit(*std::move(lock));
      },
      LfsLockKey(first)));
  return parsed;
}

Status StageLfsLock(Transaction& transaction, const LfsLock& lock) {
  return transaction.StageKey(
      LfsLockKey(lock.path), std::make_optional(std::optional<std::string>()), EncodeLfsLock(lock));
}

Status StageLfsUnlock(Transaction& transaction, const LfsLock& lock) {
  return transaction.StageKey(LfsLockKey(lock.path),
                              std::make_optional(std::make_optional(EncodeLfsLock(lock))),
                              std::nullopt);
}

}  // namespace quorate::txn
