#include "log/log_store.h"

#include <fmt/format.h>

#include <utility>

#include "base/check.h"
#include "log/internal/log_reader.h"
#include "log/internal/log_writer.h"
#include "log/internal/records.h"

namespace quorate::log {

namespace {

using internal::EntryKey;
using internal::RecordKey;
using internal::RecordKind;
using kv::Family;

void PutHardState(StorageId storage_id, const consensus::HardState& hard_state,
                  kv::WriteBatch& batch) {
  std::string key = RecordKey(storage_id, RecordKind::kHardState);
  std::string value = internal::EncodeHardState(key, hard_state);
  batch.Put(Family::kRaft, std::move(key), std::move(value));
}

void PutConfState(StorageId storage_id, Lsn lsn, std::string_view conf_state,
                  kv::WriteBatch& batch) {
  std::string key = RecordKey(storage_id, RecordKind::kConfState);
  std::string value = internal::EncodeConfState(key, lsn, conf_state);
  batch.Put(Family::kRaft, std::move(key), std::move(value));
}

// Of a replica that has voted for nobody.
consensus::HardState StateAt(Position start) {
  return {.term = start.term, .vote = {}, .commit = start.lsn};
}

Error NotInLog(StorageId storage_id, Lsn lsn) {
  return Error(Code::kNotFound, fmt::format("partition {}: no entry {} here",
                                            PartitionOf(storage_id).value, lsn.value));
}

}  // namespace

LogStore::LogStore(kv::Store& store, std::unique_ptr<env::Strand> writer, LogStoreOptions options,
                   env::Logger& logger, env::Metrics& metrics)
    : store_(store),
      writer_(
          std::make_shared<Writer>(store, std::move(writer), std::move(options), logger, metrics)) {
}

LogStore::~LogStore() {
  writer_->Close();
}

Status LogStore::Bootstrap(StorageId storage_id, const Identity& identity,
                           const std::string& conf_state) {
  const std::optional<ReplicaId> tombstone = QUORATE_TRY(FindTombstone(storage_id));
  if (tombstone) {
    return Error(Code::kAlreadyExists,
                 fmt::format("partition {} was here, as replica {}, and was removed",
                             PartitionOf(storage_id).value, tombstone->value));
  }
  return Create(storage_id, identity, StateAt(kBootstrapPosition), kBootstrapPosition, conf_state);
}

Status LogStore::Install(StorageId storage_id, const Identity& identity,
                         const consensus::HardState& hard_state, Position start,
                         const std::string& conf_state) {
  return Create(storage_id, identity, hard_state, start, conf_state);
}

Status LogStore::CopyEntries(StorageId from, StorageId to, Lsn lo, Lsn hi) {
  constexpr std::size_t kBatchBytes = 8 << 20;
  while (lo < hi) {
    kv::WriteBatch batch;
    for (const consensus::Entry& entry : QUORATE_TRY(Read(from, lo, hi, kBatchBytes))) {
      std::string key = EntryKey(to, entry.lsn);
      std::string value = internal::EncodeEntry(key, entry);
      batch.Put(Family::kLog, std::move(key), std::move(value));
      lo = entry.lsn.Next();
    }
    QUORATE_TRY(writer_->WriteNow(to, std::move(batch), /*drop_queued=*/false));
  }
  return Ok();
}

// One call at a time for each partition. The write of a second one could replace a vote that the replica has given since.
Status LogStore::Create(StorageId storage_id, const Identity& identity,
                        const consensus::HardState& hard_state, Position start,
                        const std::string& conf_state) {
  {
    const MutexLock lock(creating_mutex_);
    while (!creating_.insert(storage_id).second) {
      created_.Wait(creating_mutex_);
    }
  }
  Status created = CreateIfAbsent(storage_id, identity, hard_state, start, conf_state);
  const MutexLock lock(creating_mutex_);
  creating_.erase(storage_id);
  created_.NotifyAll();
  return created;
}

Status LogStore::CreateIfAbsent(StorageId storage_id, const Identity& identity,
                                const consensus::HardState& hard_state, Position start,
                                const std::string& conf_state) {
  std::string key = RecordKey(storage_id, RecordKind::kIdentity);
  const std::optional<std::string> stored = QUORATE_TRY(store_.Get(Family::kRaft, key));
  if (stored) {
    return Error(Code::kAlreadyExists,
                 fmt::format("partition {} has a replica here", PartitionOf(storage_id).value));
  }
  kv::WriteBatch batch;
  std::string value = internal::EncodeIdentity(key, identity);
  batch.Put(Family::kRaft, std::move(key), std::move(value));
  PutHardState(storage_id, hard_state, batch);
  PutConfState(storage_id, start.lsn, conf_state, batch);
  key = RecordKey(storage_id, RecordKind::kTruncated);
  value = internal::EncodeTruncated(key, start);
  batch.Put(Family::kRaft, std::move(key), std::move(value));
  return writer_->WriteNow(storage_id, std::move(batch), /*drop_queued=*/false);
}

Result<StoredLog> LogStore::Load(StorageId storage_id, const SettledState& state,
                                 const EntryVisitor& visit) const {
  const std::shared_ptr<const kv::Snapshot> snapshot = store_.TakeSnapshot();
  return internal::LoadStoredLog(*snapshot, storage_id, state, visit);
}

Status LogStore::CheckContinues(StorageId storage_id, const StoredLog& stored,
                                Position applied) const {
  if (applied.lsn < stored.truncated.lsn || applied.lsn > stored.last) {
    return Error(Code::kCorruption,
                 fmt::format("partition {}: applied up to {}, but the log holds {} to {}",
                             PartitionOf(storage_id).value, applied.lsn.value,
                             stored.truncated.lsn.value + 1, stored.last.value));
  }
  const Result<Term> term =
      applied.lsn == stored.last ? stored.last_term : TermAt(storage_id, applied.lsn);
  if (!term && term.error().code() == Code::kCorruption && applied.lsn <= stored.settled) {
    return Ok();  // A damaged entry that the state machine does not need.
  }
  if (QUORATE_TRY(term) != applied.term) {
    return Error(Code::kCorruption,
                 fmt::format("partition {}: entry {} was applied in term {}, but is of term {}",
                             PartitionOf(storage_id).value, applied.lsn.value, applied.term.value,
                             term->value));
  }
  return Ok();
}

Result<Member> LogStore::FindMember(StorageId storage_id) const {
  const std::shared_ptr<const kv::Snapshot> snapshot = store_.TakeSnapshot();
  return internal::LoadMember(*snapshot, storage_id);
}

Result<Position> LogStore::FindTruncated(StorageId storage_id) const {
  const std::optional<Position> truncated =
      QUORATE_TRY(internal::FindTruncated(store_, storage_id));
  if (!truncated) {
    return Error(Code::kNotFound,
                 fmt::format("partition {} has no replica here", PartitionOf(storage_id).value));
  }
  return *truncated;
}

Result<StoredReplica> LogStore::FindReplica(StorageId storage_id) const {
  const std::shared_ptr<const kv::Snapshot> snapshot = store_.TakeSnapshot();
  const std::string key = RecordKey(storage_id, RecordKind::kHardState);
  const std::optional<std::string> bytes = QUORATE_TRY(snapshot->Get(Family::kRaft, key));
  const std::optional<internal::Tail> tail = QUORATE_TRY(internal::FindTail(*snapshot, storage_id));
  if (!bytes || !tail) {
    return Error(Code::kNotFound,
                 fmt::format("partition {} has no replica here", PartitionOf(storage_id).value));
  }
  const consensus::HardState hard_state = QUORATE_TRY(internal::DecodeHardState(key, *bytes));
  return StoredReplica{.hard_state = hard_state, .last = tail->last};
}

Result<std::vector<StorageId>> LogStore::StorageIds() const {
  std::vector<StorageId> storage_ids;
  const auto it = store_.NewIterator(Family::kRaft, "", std::string(16, '\xff'));
  for (; it->Valid(); it->Next()) {
    const internal::ParsedRecordKey key = QUORATE_TRY(internal::ParseRecordKey(it->key()));
    if (key.kind == static_cast<char>(RecordKind::kIdentity)) {
      storage_ids.push_back(key.storage_id);
    }
  }
  QUORATE_TRY(it->status());
  return storage_ids;
}

Status LogStore::Destroy(StorageId storage_id) {
  const std::string identity_key = RecordKey(storage_id, RecordKind::kIdentity);
  const std::optional<std::string> stored = QUORATE_TRY(store_.Get(Family::kRaft, identity_key));
  if (!stored) {
    const std::optional<ReplicaId> tombstone = QUORATE_TRY(FindTombstone(storage_id));
    return tombstone ? Ok()
                     : Error(Code::kNotFound, fmt::format("partition {} has no replica here",
                                                          PartitionOf(storage_id).value));
  }
  const Identity identity = QUORATE_TRY(internal::DecodeIdentity(identity_key, *stored));
  kv::WriteBatch batch;
  batch.DeleteRange(Family::kLog, EntryKey(storage_id, Lsn{0}), internal::EntryKeyEnd(storage_id));
  for (const RecordKind kind : {RecordKind::kConfState, RecordKind::kHardState,
                                RecordKind::kIdentity, RecordKind::kTruncated}) {
    batch.Delete(Family::kRaft, RecordKey(storage_id, kind));
  }
  std::string key = RecordKey(storage_id, RecordKind::kTombstone);
  std::string value = internal::EncodeTombstone(key, identity.replica);
  batch.Put(Family::kRaft, std::move(key), std::move(value));
  return writer_->WriteNow(storage_id, std::move(batch), /*drop_queued=*/true);
}

Result<std::optional<ReplicaId>> LogStore::FindTombstone(StorageId storage_id) const {
  const std::string key = RecordKey(storage_id, RecordKind::kTombstone);
  const std::optional<std::string> value = QUORATE_TRY(store_.Get(Family::kRaft, key));
  if (!value) {
    return std::optional<ReplicaId>();
  }
  const ReplicaId replica = QUORATE_TRY(internal::DecodeTombstone(key, *value));
  return std::optional(replica);
}

// Encodes on the caller's thread, so that the single writer only moves encoded bytes.
void LogStore::Persist(PersistRequest request, env::Strand& strand, Callback<> done) {
  Writer::Item item{.storage_id = request.storage_id,
                    .sync = request.must_sync,
                    .strand = &strand,
                    .done = std::move(done)};
  if (request.checkpoint) {
    item.reset = request.checkpoint->position;
    PutConfState(request.storage_id, request.checkpoint->position.lsn,
                 request.checkpoint->conf_state, item.changes);
  }
  if (!request.entries.empty()) {
    item.entries = {request.entries.front().lsn, request.entries.back().lsn};
  }
  Lsn expected = request.entries.empty() ? Lsn{} : request.entries.front().lsn;
  for (const consensus::Entry& entry : request.entries) {
    QUORATE_CHECK(entry.lsn == expected);
    expected = expected.Next();
    std::string key = EntryKey(request.storage_id, entry.lsn);
    std::string value = internal::EncodeEntry(key, entry);
    item.changes.Put(Family::kLog, std::move(key), std::move(value));
  }
  if (request.hard_state) {
    PutHardState(request.storage_id, *request.hard_state, item.changes);
  }
  item.changes.Append(std::move(request.with));
  writer_->Enqueue(std::move(item));
}

Result<std::vector<consensus::Entry>> LogStore::Read(StorageId storage_id, Lsn lo, Lsn hi,
                                                     std::size_t bytes_max) const {
  QUORATE_CHECK(lo < hi);
  std::vector<consensus::Entry> entries;
  std::size_t bytes = 0;
  Lsn expected = lo;
  const auto it =
      store_.NewIterator(Family::kLog, EntryKey(storage_id, lo), EntryKey(storage_id, hi));
  for (; it->Valid() && (entries.empty() || bytes < bytes_max); it->Next()) {
    consensus::Entry entry = QUORATE_TRY(internal::DecodeEntry(it->key(), it->value()));
    if (entry.lsn != expected) {
      const auto truncated = QUORATE_TRY(internal::FindTruncated(store_, storage_id));
      return truncated && expected <= truncated->lsn
                 ? NotInLog(storage_id, expected)
                 : Error(Code::kCorruption,
                         fmt::format("partition {}: entry {} is missing",
                                     PartitionOf(storage_id).value, expected.value));
    }
    expected = expected.Next();
    bytes += entry.data.size();
    entries.push_back(std::move(entry));
  }
  QUORATE_TRY(it->status());
  if (entries.empty()) {
    return NotInLog(storage_id, lo);
  }
  return entries;
}

Status LogStore::ForEachSize(StorageId storage_id, Lsn lo, Lsn hi, const SizeVisitor& visit) const {
  Lsn expected = lo;
  const auto it =
      store_.NewIterator(Family::kLog, EntryKey(storage_id, lo), EntryKey(storage_id, hi));
  for (; it->Valid() && internal::LsnOfEntryKey(it->key()) == expected; it->Next()) {
    visit(it->key().size() + it->value().size(), internal::PeekEntryData(it->value()));
    expected = expected.Next();
  }
  QUORATE_TRY(it->status());
  return expected < hi ? NotInLog(storage_id, expected) : Ok();
}

Result<Term> LogStore::TermAt(StorageId storage_id, Lsn lsn) const {
  const std::string key = EntryKey(storage_id, lsn);
  const std::optional<std::string> value = QUORATE_TRY(store_.Get(Family::kLog, key));
  if (value) {
    const consensus::Entry entry = QUORATE_TRY(internal::DecodeEntry(key, *value));
    return entry.term;
  }
  const std::optional<Position> truncated =
      QUORATE_TRY(internal::FindTruncated(store_, storage_id));
  if (truncated && truncated->lsn == lsn) {
    return truncated->term;
  }
  return NotInLog(storage_id, lsn);
}

void LogStore::TruncatePrefix(StorageId storage_id, Position upto) {
  writer_->Enqueue({.storage_id = storage_id, .truncate = upto});
}

void LogStore::SaveConfState(StorageId storage_id, const consensus::HardState& hard_state,
                             const std::string& conf_state, Lsn lsn) {
  kv::WriteBatch changes;
  PutHardState(storage_id, hard_state, changes);
  PutConfState(storage_id, lsn, conf_state, changes);
  writer_->Enqueue({.storage_id = storage_id, .changes = std::move(changes)});
}

void LogStore::JoinSyncs(std::function<void(kv::WriteBatch&)> add) {
  writer_->JoinSyncs(std::move(add));
}

LogStore::Totals LogStore::totals() const {
  return writer_->totals();
}

}  // namespace quorate::log
