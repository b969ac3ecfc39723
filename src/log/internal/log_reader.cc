#include "log/internal/log_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace quorate::log::internal {

namespace {

using kv::Family;

// Decodes the record of one kind with `decode`. Returns nullopt if there is none.
template <class T>
Result<std::optional<T>> FindRecord(const kv::Reader& reader, StorageId storage_id, RecordKind kind,
                                    Result<T> (*decode)(std::string_view, std::string_view)) {
  const std::string key = RecordKey(storage_id, kind);
  const std::optional<std::string> value = QUORATE_TRY(reader.Get(Family::kRaft, key));
  if (!value) {
    return std::optional<T>();
  }
  T record = QUORATE_TRY(decode(key, *value));
  return std::optional<T>(std::move(record));
}

// A record without which the partition's log makes no sense.
template <class T>
Result<T> ReadRecord(const kv::Reader& reader, StorageId storage_id, RecordKind kind,
                     Result<T> (*decode)(std::string_view, std::string_view)) {
  std::optional<T> record = QUORATE_TRY(FindRecord<T>(reader, storage_id, kind, decode));
  if (!record) {
    return Error(Code::kCorruption,
                 fmt::format("partition {}: record '{}' is missing", PartitionOf(storage_id).value,
                             static_cast<char>(kind)));
  }
  return *std::move(record);
}

Error Contradiction(StorageId storage_id, std::string_view what, Lsn lsn, Lsn other) {
  return Error(Code::kCorruption,
               fmt::format("partition {}: {}: {} and {}", PartitionOf(storage_id).value, what,
                           lsn.value, other.value));
}

// Returns the position of the entry at `lsn`, the last one that the state machine does not need. If
// the entry is damaged, the term comes from the applied position. The term is 0 if the state
// machine has applied later entries, which then provide it.
Result<Position> FindSettled(const kv::Reader& reader, StorageId storage_id, Lsn lsn,
                             Position applied) {
  const std::string key = EntryKey(storage_id, lsn);
  const Position remembered{.lsn = lsn, .term = lsn == applied.lsn ? applied.term : Term{}};
  const Result<std::optional<std::string>> value = reader.Get(Family::kLog, key);
  if (!value) {
    return value.error().code() == Code::kCorruption ? Result<Position>(remembered) : value.error();
  }
  if (!*value) {
    return Error(Code::kCorruption, fmt::format("partition {}: entry {} was applied and is missing",
                                                PartitionOf(storage_id).value, lsn.value));
  }
  const Result<consensus::Entry> entry = DecodeEntry(key, **value);
  return entry ? entry->position() : remembered;
}

// Reads and checks every entry after `last`, and returns the position of the newest one.
Result<Position> CheckEntries(const kv::Reader& reader, StorageId storage_id, Position last,
                              const LogStore::EntryVisitor& visit) {
  const auto it = reader.NewIterator(Family::kLog, EntryKey(storage_id, last.lsn.Next()),
                                     EntryKeyEnd(storage_id));
  for (; it->Valid(); it->Next()) {
    const consensus::Entry entry = QUORATE_TRY(DecodeEntry(it->key(), it->value()));
    if (entry.lsn != last.lsn.Next()) {
      return Contradiction(storage_id, "gap in the log between", last.lsn, entry.lsn);
    }
    if (entry.term < last.term) {
      return Contradiction(storage_id, "terms fall between entries", last.lsn, entry.lsn);
    }
    last = entry.position();
    if (visit) {
      QUORATE_TRY(visit(entry));
    }
  }
  QUORATE_TRY(it->status());
  return last;
}

// Also true if the store is damaged there, because the damaged data may be an entry.
Result<bool> MayHaveEntry(const kv::Reader& reader, StorageId storage_id, Lsn lsn) {
  const auto value = reader.Get(Family::kLog, EntryKey(storage_id, lsn));
  if (!value && value.error().code() != Code::kCorruption) {
    return value.error();
  }
  return !value || value->has_value();
}

}  // namespace

Result<std::optional<Position>> FindTruncated(const kv::Reader& reader, StorageId storage_id) {
  return FindRecord<Position>(reader, storage_id, RecordKind::kTruncated, DecodeTruncated);
}

Result<std::optional<Tail>> FindTail(const kv::Reader& reader, StorageId storage_id) {
  const std::optional<Position> truncated = QUORATE_TRY(FindTruncated(reader, storage_id));
  if (!truncated) {
    return std::optional<Tail>();
  }
  Lsn present = truncated->lsn;  // An existing entry, or the truncated position.
  std::uint64_t step = 1;
  while (QUORATE_TRY(MayHaveEntry(reader, storage_id, Lsn{present.value + step}))) {
    present.value += step;
    step *= 2;
  }
  Lsn absent{present.value + step};
  while (absent.value - present.value > 1) {
    const Lsn middle{present.value + (absent.value - present.value) / 2};
    const bool found = QUORATE_TRY(MayHaveEntry(reader, storage_id, middle));
    (found ? present : absent) = middle;
  }
  return std::optional(Tail{.truncated = truncated->lsn, .last = present});
}

Result<Member> LoadMember(const kv::Reader& reader, StorageId storage_id) {
  const std::optional<Identity> identity =
      QUORATE_TRY(FindRecord<Identity>(reader, storage_id, RecordKind::kIdentity, DecodeIdentity));
  if (!identity) {
    return Error(Code::kNotFound,
                 fmt::format("partition {} has no replica here", PartitionOf(storage_id).value));
  }
  ConfStateRecord conf = QUORATE_TRY(
      ReadRecord<ConfStateRecord>(reader, storage_id, RecordKind::kConfState, DecodeConfState));
  return Member{
      .identity = *identity, .conf_state = std::move(conf.conf_state), .conf_state_lsn = conf.lsn};
}

Result<StoredLog> LoadStoredLog(const kv::Reader& reader, StorageId storage_id,
                                const SettledState& state, const LogStore::EntryVisitor& visit) {
  StoredLog stored;
  static_cast<Member&>(stored) = QUORATE_TRY(LoadMember(reader, storage_id));
  stored.hard_state = QUORATE_TRY(ReadRecord<consensus::HardState>(
      reader, storage_id, RecordKind::kHardState, DecodeHardState));
  stored.truncated = QUORATE_TRY(
      ReadRecord<Position>(reader, storage_id, RecordKind::kTruncated, DecodeTruncated));

  Position last = stored.truncated;
  if (const Lsn settled = std::min(state.applied.lsn, state.durable); settled > last.lsn) {
    last = QUORATE_TRY(FindSettled(reader, storage_id, settled, state.applied));
    stored.settled = settled;
  }
  last = QUORATE_TRY(CheckEntries(reader, storage_id, last, visit));
  stored.last = last.lsn;
  stored.last_term = last.term;
  if (stored.hard_state.commit > last.lsn) {
    return Contradiction(storage_id, "committed beyond the last entry", stored.hard_state.commit,
                         last.lsn);
  }
  if (stored.hard_state.term < last.term) {
    return Contradiction(storage_id, "current term below the last entry's",
                         Lsn{stored.hard_state.term.value}, Lsn{last.term.value});
  }
  if (stored.conf_state_lsn > last.lsn) {
    return Contradiction(storage_id, "configuration from beyond the last entry",
                         stored.conf_state_lsn, last.lsn);
  }
  return stored;
}

}  // namespace quorate::log::internal
