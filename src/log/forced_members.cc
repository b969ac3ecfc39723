#include "log/forced_members.h"

#include <algorithm>
#include <utility>

#include "log/internal/records.h"

namespace quorate::log {

using internal::RecordKey;
using internal::RecordKind;

void ForceMembers(StorageId storage_id, const StoredLog& stored, Lsn applied,
                  const std::string& conf_state, kv::WriteBatch& batch) {
  consensus::HardState hard_state = stored.hard_state;
  hard_state.commit = std::min(hard_state.commit, applied);
  std::string key = RecordKey(storage_id, RecordKind::kHardState);
  std::string value = internal::EncodeHardState(key, hard_state);
  batch.Put(kv::Family::kRaft, std::move(key), std::move(value));
  key = RecordKey(storage_id, RecordKind::kIdentity);
  value = internal::EncodeIdentity(key, stored.identity);
  batch.Put(kv::Family::kRaft, std::move(key), std::move(value));

  key = RecordKey(storage_id, RecordKind::kConfState);
  value = internal::EncodeConfState(key, stored.last, conf_state);
  batch.Put(kv::Family::kRaft, std::move(key), std::move(value));
}

void ForceEnd(StorageId storage_id, Lsn last, kv::WriteBatch& batch) {
  batch.DeleteRange(kv::Family::kLog, internal::EntryKey(storage_id, last.Next()),
                    internal::EntryKeyEnd(storage_id));
}

}  // namespace quorate::log
