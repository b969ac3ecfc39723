// Reads one partition's records and checks them against one another.
#pragma once

#include <optional>

#include "base/ids.h"
#include "base/result.h"
#include "kv/store.h"
#include "log/internal/records.h"
#include "log/log_store.h"

namespace quorate::log::internal {

// The ends of a stored log, which the writer needs to append to it.
struct Tail {
  Lsn truncated;
  Lsn last;  // May be too high if the store is damaged there.
};

// Returns nullopt if the partition has no log here. Finds the end with O(log n) reads and relies on
// a log without gaps.
Result<std::optional<Tail>> FindTail(const kv::Reader& reader, StorageId storage_id);

// As LogStore::Load() and FindMember(). REQUIRES: `reader` is a snapshot, or nothing is written
// during the call.
Result<StoredLog> LoadStoredLog(const kv::Reader& reader, StorageId storage_id,
                                const SettledState& state, const LogStore::EntryVisitor& visit);
Result<Member> LoadMember(const kv::Reader& reader, StorageId storage_id);

// Returns nullopt if there is no such record.
Result<std::optional<Position>> FindTruncated(const kv::Reader& reader, StorageId storage_id);

}  // namespace quorate::log::internal
