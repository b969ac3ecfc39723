#include "txn/internal/apply/config_history.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <variant>

#include "txn/consumer.h"
#include "txn/internal/formats/entry_codec.h"
#include "txn/internal/formats/state_codec.h"
#include "txn/internal/formats/state_keys.h"

namespace quorate::txn::internal {
namespace {

// The position of the consumer that is furthest behind.
Result<Lsn> ReadByAll(const Snapshot& snapshot) {
  Lsn read = snapshot.lsn();
  for (const Consumer& consumer : QUORATE_TRY(ListConsumers(snapshot))) {
    if (QUORATE_TRY(LagOf(consumer, snapshot)) > 0) {
      read = std::min(read, consumer.acknowledged);
    }
  }
  return read;
}

// Adds the events of an applied entry, as its apply would today.
Status AddEvents(const Snapshot& snapshot, const consensus::Entry& entry, kv::WriteBatch& batch) {
  if (entry.type != consensus::EntryType::kNormal || entry.data.empty()) {
    return Ok();
  }
  const LogRecord record = QUORATE_TRY(DecodeRecord(entry.data));
  std::uint32_t index = 0;
  for (const Change& any : record.changes) {
    const auto* change = std::get_if<ConfigChange>(&any);
    if (change == nullptr) {
      continue;
    }
    const auto info = QUORATE_TRY(snapshot.FindRepository(change->repository));
    if (info && info->created <= entry.lsn) {  // Otherwise it was deleted since.
      batch.Put(
          kv::Family::kState,
          HistoryKey(snapshot.storage_id(), History::kConfig, change->repository, entry.lsn, index),
          EncodeConfigEvent(EventOf(record, entry.lsn, *change)));
    }
    ++index;
  }
  return Ok();
}

}  // namespace

ConfigEvent EventOf(const LogRecord& record, Lsn lsn, const ConfigChange& change) {
  return {.lsn = lsn,
          .transaction_id = record.transaction_id,
          .actor = record.actor,
          .time_unix_micros = record.time_unix_micros,
          .name = change.name,
          .before = change.before,
          .after = change.after};
}

Status CompleteConfigHistory(const TransactionManagerDeps& deps) {
  const StorageId storage_id = deps.storage_id;
  const Snapshot snapshot = QUORATE_TRY(Snapshot::Take(storage_id, deps.store));
  const std::string begin_key = ConfigHistoryBeginKey(storage_id);
  const auto begin = QUORATE_TRY(snapshot.view().Get(kv::Family::kState, begin_key));
  const bool is_new = snapshot.lsn() == kBootstrapPosition.lsn;  // Apply will begin its history.
  if (begin || is_new) {
    return Ok();
  }
  const Lsn truncated = QUORATE_TRY(deps.log_store.FindTruncated(storage_id)).lsn;
  const Lsn first = std::max(truncated, QUORATE_TRY(ReadByAll(snapshot))).Next();
  kv::WriteBatch batch;
  for (Lsn next = first; next <= snapshot.lsn(); next = next.Next()) {
    const auto read = deps.log_store.Read(storage_id, next, next.Next(), 1);
    Status added = read ? AddEvents(snapshot, read->front(), batch) : Status(read.error());
    if (!added && added.error().code() != Code::kCorruption) {
      return added;
    }
    if (!added) {
      deps.logger.Warn("history lacks a damaged entry",
                       {{"partition", PartitionOf(storage_id).value},
                        {"lsn", next.value},
                        {"error", added.error().message()}});
    }
  }
  batch.Put(kv::Family::kState, begin_key, EncodeLsn(first));
  return deps.store.Write(std::move(batch), {.sync = false});
}

}  // namespace quorate::txn::internal
