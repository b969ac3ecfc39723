#include "txn/internal/formats/state_keys.h"

#include "base/bytes.h"
#include "base/check.h"

namespace quorate::txn::internal {
namespace {

constexpr std::size_t kPartitionBytes = 8;
constexpr std::size_t kKindBytes = 1;
constexpr std::size_t kRepositoryBytes = 8;
constexpr std::size_t kRefNameAt = kPartitionBytes + kKindBytes + kRepositoryBytes;
constexpr std::size_t kUserKeyAt = kPartitionBytes + kKindBytes;
constexpr std::size_t kHistoryKeyBytes = kRefNameAt + 8 + 4;

std::string KeyOf(StorageId storage_id, char kind) {
  std::string key;
  AppendBigEndian64(key, storage_id.value);
  key += kind;
  return key;
}

std::string KeyOf(StorageId storage_id, char kind, RepositoryId repository) {
  std::string key = KeyOf(storage_id, kind);
  AppendBigEndian64(key, repository.value);
  return key;
}

}  // namespace

std::string AppliedKey(StorageId storage_id) {
  return KeyOf(storage_id, 'A');
}

std::string ObjectsDurableKey(StorageId storage_id) {
  return KeyOf(storage_id, 'O');
}

std::string HistoryHashKey(StorageId storage_id) {
  return KeyOf(storage_id, 'Z');
}

std::string EpochKey(StorageId storage_id, std::uint64_t epoch) {
  std::string key = EpochPrefix(storage_id);
  AppendBigEndian64(key, epoch);
  return key;
}

std::string EpochPrefix(StorageId storage_id) {
  return KeyOf(storage_id, 'B');
}

std::string LfsVersionKey(StorageId storage_id) {
  return KeyOf(storage_id, 'V');
}

std::string LfsUseKey(StorageId storage_id) {
  return KeyOf(storage_id, 'U');
}

std::string RepositoryKey(StorageId storage_id, RepositoryId repository) {
  return KeyOf(storage_id, 'I', repository);
}

std::string RefKey(StorageId storage_id, RepositoryId repository, std::string_view name) {
  return KeyOf(storage_id, 'R', repository).append(name);
}

std::string_view RefNameOfKey(std::string_view key) {
  QUORATE_CHECK(key.size() >= kRefNameAt);
  return key.substr(kRefNameAt);
}

std::string ConfigKey(StorageId storage_id, RepositoryId repository, std::string_view name) {
  return KeyOf(storage_id, 'C', repository).append(name);
}

std::string_view NameOfConfigKey(std::string_view key) {
  return RefNameOfKey(key);  // Both names follow the repository.
}

std::string UserKey(StorageId storage_id, std::string_view key) {
  return KeyOf(storage_id, 'K').append(key);
}

std::string_view NameOfUserKey(std::string_view key) {
  QUORATE_CHECK(key.size() >= kUserKeyAt);
  return key.substr(kUserKeyAt);
}

// Stores complements, because iterators only move forward and readers want the newest event first.
std::string HistoryKey(StorageId storage_id, History history, RepositoryId repository, Lsn lsn,
                       std::uint32_t index) {
  std::string key = HistoryOf(storage_id, history, repository, lsn);
  AppendBigEndian32(key, ~index);
  return key;
}

std::string HistoryPrefix(StorageId storage_id, History history, RepositoryId repository) {
  return KeyOf(storage_id, static_cast<char>(history), repository);
}

std::string HistoryOf(StorageId storage_id, History history, RepositoryId repository, Lsn lsn) {
  std::string key = HistoryPrefix(storage_id, history, repository);
  AppendBigEndian64(key, ~lsn.value);
  return key;
}

std::optional<Lsn> LsnOfHistoryKey(std::string_view key) {
  if (key.size() != kHistoryKeyBytes) {
    return std::nullopt;
  }
  return Lsn{~ReadBigEndian64(key.substr(kRefNameAt))};
}

std::uint32_t IndexOfHistoryKey(std::string_view key) {
  QUORATE_CHECK(key.size() == kHistoryKeyBytes);
  return ~ReadBigEndian32(key.substr(kRefNameAt + 8));
}

RepositoryId RepositoryOfHistoryKey(std::string_view key) {
  return RepositoryId{ReadBigEndian64(key.substr(8 + 1))};
}

std::string PushOptionsKey(StorageId storage_id, RepositoryId repository, Lsn lsn) {
  std::string key = PushOptionsPrefix(storage_id, repository);
  AppendBigEndian64(key, lsn.value);
  return key;
}

std::string PushOptionsPrefix(StorageId storage_id, RepositoryId repository) {
  return KeyOf(storage_id, 'Q', repository);
}

std::string ConfigHistoryBeginKey(StorageId storage_id) {
  return KeyOf(storage_id, 'H');
}

std::string ConsumerKey(StorageId storage_id, RepositoryId repository, std::string_view name) {
  return KeyOf(storage_id, 'P', repository).append(name);
}

std::string ConsumersPrefix(StorageId storage_id) {
  return KeyOf(storage_id, 'P');
}

Result<ParsedConsumerKey> ParseConsumerKey(std::string_view key) {
  if (key.size() <= kRefNameAt) {
    return Error(Code::kCorruption, "a key of a consumer is not readable");
  }
  return ParsedConsumerKey{
      .repository = RepositoryId{ReadBigEndian64(key.substr(kPartitionBytes + kKindBytes))},
      .name = std::string(key.substr(kRefNameAt))};
}

std::string TransactionKey(StorageId storage_id, std::uint64_t generation, std::string_view id) {
  std::string key = KeyOf(storage_id, 'T');
  AppendBigEndian64(key, generation);
  return key.append(id);
}

std::string TransactionsPrefix(StorageId storage_id) {
  return KeyOf(storage_id, 'T');
}

std::string PartitionPrefix(StorageId storage_id) {
  std::string key;
  AppendBigEndian64(key, storage_id.value);
  return key;
}

std::string PrefixEnd(std::string prefix) {
  while (!prefix.empty() && prefix.back() == '\xff') {
    prefix.pop_back();
  }
  QUORATE_CHECK(!prefix.empty());
  prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
  return prefix;
}

}  // namespace quorate::txn::internal
