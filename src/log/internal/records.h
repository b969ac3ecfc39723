// Encodes a partition's log and Raft state for the store: docs/formats/log.md.
//
// Every value begins with a version and ends with a CRC-32C over its key and itself. Damaged and
// misplaced records are thus detected (kCorruption), as are versions that this binary does not
// know.
#pragma once

#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"
#include "consensus/entry.h"
#include "log/log_store.h"

namespace quorate::log::internal {

// Family kLog. Keys sort by partition, then by LSN.
std::string EntryKey(StorageId storage_id, Lsn lsn);
// After every entry of the partition.
std::string EntryKeyEnd(StorageId storage_id);
// REQUIRES: `key` begins with an EntryKey's 16 bytes.
Lsn LsnOfEntryKey(std::string_view key);

std::string EncodeEntry(std::string_view key, const consensus::Entry& entry);
Result<consensus::Entry> DecodeEntry(std::string_view key, std::string_view value);
// Without a copy and without a check. Empty if `value` is too short.
std::string_view PeekEntryData(std::string_view value);

// Family kRaft. One record of each kind for a partition.
enum class RecordKind : char {
  kConfState = 'C',
  kHardState = 'H',
  kIdentity = 'I',
  kTruncated = 'T',
  kTombstone = 'X',  // The replica was destroyed.
};

std::string RecordKey(StorageId storage_id, RecordKind kind);

struct ParsedRecordKey {
  StorageId storage_id;
  char kind;
};
Result<ParsedRecordKey> ParseRecordKey(std::string_view key);

struct ConfStateRecord {
  Lsn lsn;
  std::string conf_state;
};

// Each Encode names its key, which the checksum covers.
std::string EncodeIdentity(std::string_view key, const Identity& identity);
std::string EncodeHardState(std::string_view key, const consensus::HardState& hard_state);
std::string EncodeConfState(std::string_view key, Lsn lsn, std::string_view conf_state);
std::string EncodeTruncated(std::string_view key, Position truncated);
std::string EncodeTombstone(std::string_view key, ReplicaId replica);

Result<Identity> DecodeIdentity(std::string_view key, std::string_view value);
Result<consensus::HardState> DecodeHardState(std::string_view key, std::string_view value);
Result<ConfStateRecord> DecodeConfState(std::string_view key, std::string_view value);
Result<Position> DecodeTruncated(std::string_view key, std::string_view value);
Result<ReplicaId> DecodeTombstone(std::string_view key, std::string_view value);

}  // namespace quorate::log::internal
