// Keys of the `state` family: (partition, kind, ...), big-endian, so that they sort as people
// count. docs/formats/state.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"

namespace quorate::txn::internal {

std::string AppliedKey(StorageId storage_id);
std::string ObjectsDurableKey(StorageId storage_id);
std::string HistoryHashKey(StorageId storage_id);
// The newest entry that changed an LFS file or lock, and the newest one that added a file.
std::string LfsVersionKey(StorageId storage_id);
std::string LfsUseKey(StorageId storage_id);

// The first entry with this epoch. The keys are in the order of epochs.
std::string EpochKey(StorageId storage_id, std::uint64_t epoch);
std::string EpochPrefix(StorageId storage_id);

std::string RepositoryKey(StorageId storage_id, RepositoryId repository);

// A prefix of a name gives the prefix of its keys.
std::string RefKey(StorageId storage_id, RepositoryId repository, std::string_view name);
// Returns the name in a key made by RefKey().
std::string_view RefNameOfKey(std::string_view key);

// A prefix of a name gives the prefix of its keys.
std::string ConfigKey(StorageId storage_id, RepositoryId repository, std::string_view name);
// Returns the name in a key made by ConfigKey().
std::string_view NameOfConfigKey(std::string_view key);

std::string UserKey(StorageId storage_id, std::string_view key);
std::string_view NameOfUserKey(std::string_view key);

// A repository has two histories: the events of its references with HEAD, and those of its
// configuration. A third one has the LFS files and locks of the partition, under kWholePartition.
enum class History : char { kRefs = 'L', kConfig = 'E', kLfs = 'F' };
inline constexpr RepositoryId kWholePartition{0};
// Newest first. `index` counts the events of one entry in this history.
std::string HistoryKey(StorageId storage_id, History history, RepositoryId repository, Lsn lsn,
                       std::uint32_t index);
std::string HistoryPrefix(StorageId storage_id, History history, RepositoryId repository);
// The events of entries up to `lsn` begin here.
std::string HistoryOf(StorageId storage_id, History history, RepositoryId repository, Lsn lsn);
// Returns nullopt if the key does not have the form of HistoryKey().
std::optional<Lsn> LsnOfHistoryKey(std::string_view key);
// REQUIRES: LsnOfHistoryKey() accepts the key.
std::uint32_t IndexOfHistoryKey(std::string_view key);
RepositoryId RepositoryOfHistoryKey(std::string_view key);
// The push options of an entry that stores them once.
std::string PushOptionsKey(StorageId storage_id, RepositoryId repository, Lsn lsn);
std::string PushOptionsPrefix(StorageId storage_id, RepositoryId repository);
// Since which entry the configuration has a history.
std::string ConfigHistoryBeginKey(StorageId storage_id);

// An empty name gives the prefix of a repository's.
std::string ConsumerKey(StorageId storage_id, RepositoryId repository, std::string_view name);
std::string ConsumersPrefix(StorageId storage_id);  // For all repositories.
struct ParsedConsumerKey {
  RepositoryId repository;
  std::string name;
};
// kCorruption if the key has not the form of ConsumerKey().
Result<ParsedConsumerKey> ParseConsumerKey(std::string_view key);

// The outcome of a transaction. Ids are stored by generation, a range of LSNs (GenerationOf()), and
// forgotten a generation at a time. An empty `id` gives the prefix of the generation.
std::string TransactionKey(StorageId storage_id, std::uint64_t generation, std::string_view id);
// For all generations.
std::string TransactionsPrefix(StorageId storage_id);

// Every key of the partition begins with it.
std::string PartitionPrefix(StorageId storage_id);

// Returns the first key after all keys with this prefix. REQUIRES: not all bytes are 0xff.
std::string PrefixEnd(std::string prefix);

}  // namespace quorate::txn::internal
