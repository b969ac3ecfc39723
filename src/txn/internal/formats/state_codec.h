// Encodes and decodes the values of the `state` family. Every value begins with its format, and a
// reader refuses unknown ones. docs/formats/state.md.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "kv/store.h"
#include "txn/consumer.h"
#include "txn/snapshot.h"

namespace quorate::txn::internal {

std::string EncodeRefValue(const RefValue& value);
std::string EncodePosition(Position position);
std::string EncodeLsn(Lsn lsn);
std::string EncodeKeyValue(std::string_view value);
std::string EncodeConfig(const std::vector<std::string>& values);
// Without `id`: it is in the key.
std::string EncodeRepository(const RepositoryInfo& info);
// Without repository and name: they are in the key.
std::string EncodeConsumer(const Consumer& consumer);
std::string EncodeTransaction(const CommittedTransaction& transaction);
std::string EncodePushOptions(const std::vector<std::string>& options);
// Without `lsn` and `index`: they are in the key.
std::string EncodeEvent(const RefEvent& event, const std::vector<std::string>& push_options);
std::string EncodeConfigEvent(const ConfigEvent& event);
std::string EncodeLfsEvent(const LfsEvent& event);

// All decoders return kCorruption if the encoder cannot have written the bytes.
Result<RefValue> DecodeRefValue(std::string_view bytes);
Result<Position> DecodePosition(std::string_view bytes);
Result<Lsn> DecodeLsn(std::string_view bytes);
Result<std::string> DecodeKeyValue(std::string_view bytes);
Result<std::vector<std::string>> DecodeConfig(std::string_view bytes);
Result<RepositoryInfo> DecodeRepository(RepositoryId repository, std::string_view bytes);
Result<Consumer> DecodeConsumer(RepositoryId repository, std::string_view name,
                                std::string_view bytes);
Result<CommittedTransaction> DecodeTransaction(std::string_view bytes);
Result<std::vector<std::string>> DecodePushOptions(std::string_view bytes);
// Checks the event's push options, and does not copy them.
Result<RefEvent> DecodeEvent(Lsn lsn, std::string_view bytes);
Result<std::vector<std::string>> DecodePushOptionsOfEvent(std::string_view bytes);
Result<ConfigEvent> DecodeConfigEvent(Lsn lsn, std::string_view bytes);
Result<LfsEvent> DecodeLfsEvent(Lsn lsn, std::string_view bytes);

// Transaction ids are stored by generation, a range of LSNs. Applying the first entry of a
// generation forgets the newest generation that lies completely more than kTransactionIdsKept
// entries back. Every replica does the same.
inline constexpr std::uint64_t kGenerationEntries = 4096;
static_assert(kTransactionIdsKept % kGenerationEntries == 0);
constexpr std::uint64_t GenerationOf(Lsn lsn) {
  return lsn.value / kGenerationEntries;
}
// Once `applied` is, the ids of generations before this one are forgotten.
std::uint64_t OldestGeneration(Lsn applied);

// The applied position that `reader` holds; where groups are bootstrapped if nothing was applied.
Result<Position> ReadApplied(StorageId storage_id, const kv::Reader& reader);
// The LSN up to which objects survive a power cut. Defaults to the position at which groups are
// bootstrapped.
Result<Lsn> ReadObjectsDurable(StorageId storage_id, const kv::Reader& reader);
std::string EncodeHistoryHash(std::uint64_t hash);
// 0 without a record.
Result<std::uint64_t> DecodeHistoryHash(const std::optional<std::string>& bytes);
Result<std::uint64_t> ReadHistoryHash(StorageId storage_id, const kv::Reader& reader);
// The time of the newest transaction up to `applied`; 0 if there is none. Reads the transactions of
// a generation.
Result<std::chrono::microseconds> ReadNewestTime(StorageId storage_id, Lsn applied,
                                                 const kv::Reader& reader);

}  // namespace quorate::txn::internal
