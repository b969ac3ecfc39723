#include "txn/internal/apply/recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>
#include <vector>

#include "txn/internal/apply/config_history.h"
#include "txn/internal/formats/entry_codec.h"
#include "txn/internal/formats/state_codec.h"
#include "txn/internal/verification/window_keys.h"

namespace quorate::txn::internal {
namespace {

// Shown the log above the synced position, entry by entry: installs the packs of what was applied,
// and collects the names of all packs that lie beside the log.
class Redo {
 public:
  Redo(objects::PackInstaller& packs, Lsn present, Lsn applied)
      : packs_(packs), present_(present), applied_(applied) {}

  Status Visit(const consensus::Entry& entry) {
    Status redone = RedoEntry(entry);
    return redone ? Ok() : Status(std::move(redone).error().Wrap("redo the objects of the log"));
  }

  const std::vector<objects::NamedPack>& beside_the_log() const { return beside_the_log_; }
  std::uint64_t installed() const { return installed_; }

 private:
  Status RedoEntry(const consensus::Entry& entry) {
    if (entry.type != consensus::EntryType::kNormal || entry.data.empty()) {
      return Ok();
    }
    const LogRecord record = QUORATE_TRY(DecodeRecord(entry.data));
    const bool lost = entry.lsn <= applied_ && entry.lsn > present_;
    for (const Change& change : record.changes) {
      if (const auto* drop = std::get_if<ObjectDrop>(&change); drop != nullptr && lost) {
        QUORATE_TRY(packs_.Drop(entry.lsn, drop->names));
      }
      const auto* add = std::get_if<PackAdd>(&change);
      if (add == nullptr) {
        continue;
      }
      if (add->pack.inline_bytes.empty()) {
        beside_the_log_.push_back(
            {.digest = add->pack.digest, .entry = entry.lsn, .kind = add->pack.kind});
      }
      if (lost) {
        QUORATE_TRY(packs_.Install(entry.lsn, add->pack, nullptr));
        ++installed_;
      }
    }
    return Ok();
  }

  objects::PackInstaller& packs_;
  const Lsn present_;  // The objects of the entries up to here are installed.
  const Lsn applied_;
  std::vector<objects::NamedPack> beside_the_log_;
  std::uint64_t installed_ = 0;
};

// The newest entries up to `applied`, newest first, until they hold what `bounds` wants of a tail.
// They end early where the log begins, and where an entry is damaged.
std::vector<consensus::Entry> ReadTail(const log::LogStore& logs, StorageId storage_id, Lsn applied,
                                       const WindowBounds& bounds) {
  std::vector<consensus::Entry> tail;
  std::size_t bytes = 0;
  for (Lsn next = applied; next > kBootstrapPosition.lsn && tail.size() < bounds.tail_entries &&
                           bytes <= bounds.tail_log_bytes;
       next = Lsn{next.value - 1}) {
    Result<std::vector<consensus::Entry>> read = logs.Read(storage_id, next, next.Next(), 1);
    if (!read) {
      break;
    }
    bytes += read->front().data.size();
    tail.push_back(std::move(read->front()));
  }
  return tail;
}

// kCorruption: the log does not go back, or not on, to where the state needs it.
Status CheckReaches(const log::StoredLog& stored, const Recovered& found) {
  if (stored.truncated.lsn > found.objects_durable && found.applied.lsn > found.objects_durable) {
    return Error(Code::kCorruption,
                 fmt::format("objects are durable up to {} only, but the log begins behind {}",
                             found.objects_durable.value, stored.truncated.lsn.value));
  }
  if (stored.last < found.applied.lsn) {
    return Error(Code::kCorruption, fmt::format("{} is applied, but the log ends at {}",
                                                found.applied.lsn.value, stored.last.value));
  }
  return Ok();
}

Status RedoObjects(const TransactionManagerDeps& deps, Recovered& found) {
  // Packs of this process are whole, although no sync covered them.
  QUORATE_TRY(deps.packs->BeginRedo(std::max(found.objects_durable, deps.objects_installed)));
  Redo redo(*deps.packs, deps.objects_installed, found.applied.lsn);
  found.log = QUORATE_TRY(deps.log_store.Load(
      deps.storage_id, {.applied = found.applied, .durable = found.objects_durable},
      [&redo](const consensus::Entry& entry) { return redo.Visit(entry); }));
  QUORATE_TRY(CheckReaches(found.log, found));
  if (deps.drop_staged_except) {
    QUORATE_TRY(deps.drop_staged_except(redo.beside_the_log()));
  }
  deps.logger.Info("partition recovered", {{"partition", PartitionOf(deps.storage_id).value},
                                           {"applied", found.applied.lsn.value},
                                           {"objects_durable", found.objects_durable.value},
                                           {"packs_redone", redo.installed()}});
  return Ok();
}

}  // namespace

std::unique_ptr<ConflictWindow> ReadWindow(const log::LogStore& logs, StorageId storage_id,
                                           Lsn applied, const WindowBounds& bounds) {
  const std::vector<consensus::Entry> tail = ReadTail(logs, storage_id, applied, bounds);
  auto window = std::make_unique<ConflictWindow>(Lsn{applied.value - tail.size()});
  for (auto at = tail.rbegin(); at != tail.rend(); ++at) {
    const consensus::Entry& entry = *at;
    if (entry.type != consensus::EntryType::kNormal || entry.data.empty()) {
      continue;
    }
    const Result<LogRecord> record = DecodeRecord(entry.data);
    if (!record) {
      return std::make_unique<ConflictWindow>(applied);
    }
    window->Add(InfoOf(*record, entry.lsn, entry.data.size()), WindowWrites(*record));
  }
  window->Trim(bounds, applied, applied, std::chrono::microseconds::min());
  return window;
}

Status RedoStoredObjects(StorageId storage_id, const log::SettledState& state,
                         const log::LogStore& logs, objects::PackInstaller& packs) {
  QUORATE_TRY(packs.BeginRedo(state.durable));
  Redo redo(packs, state.durable, state.applied.lsn);
  QUORATE_TRY(logs.Load(storage_id, state,
                        [&redo](const consensus::Entry& entry) { return redo.Visit(entry); }));
  return Ok();
}

Result<Recovered> Recover(const TransactionManagerDeps& deps, const WindowBounds& bounds) {
  Recovered found;
  found.applied = QUORATE_TRY(ReadApplied(deps.storage_id, deps.store));
  found.objects_durable = QUORATE_TRY(ReadObjectsDurable(deps.storage_id, deps.store));
  found.history_hash = QUORATE_TRY(ReadHistoryHash(deps.storage_id, deps.store));
  if (deps.packs != nullptr) {
    QUORATE_TRY(RedoObjects(deps, found));
  } else {
    // All that it applied is in the store, which keeps its log as well.
    found.log = QUORATE_TRY(deps.log_store.Load(
        deps.storage_id, {.applied = found.applied, .durable = found.applied.lsn}));
  }
  QUORATE_TRY(CompleteConfigHistory(deps));
  found.window = ReadWindow(deps.log_store, deps.storage_id, found.applied.lsn, bounds);
  if (found.window->last_time() == std::chrono::microseconds(0)) {  // The log has no transaction.
    found.window->NoteTime(
        QUORATE_TRY(ReadNewestTime(deps.storage_id, found.applied.lsn, deps.store)));
  }
  return found;
}

}  // namespace quorate::txn::internal
