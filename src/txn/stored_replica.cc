#include "txn/stored_replica.h"

#include <utility>
#include <variant>

#include "txn/internal/apply/recovery.h"
#include "txn/internal/formats/entry_codec.h"

namespace quorate::txn {
namespace {

Status ForEachUnapplied(const Snapshot& state, const log::LogStore& logs,
                        const std::function<Status(Lsn, const internal::LogRecord&)>& visit) {
  const auto decode = [&](const consensus::Entry& entry) -> Status {
    if (entry.lsn <= state.lsn() || entry.type != consensus::EntryType::kNormal ||
        entry.data.empty()) {
      return Ok();
    }
    return visit(entry.lsn, QUORATE_TRY(internal::DecodeRecord(entry.data)));
  };
  QUORATE_TRY(
      logs.Load(state.storage_id(), {.applied = state.position(), .durable = state.lsn()}, decode));
  return Ok();
}

}  // namespace

Result<LoggedTransaction> ReadLoggedTransaction(Lsn lsn, std::string_view data) {
  internal::LogRecord record = QUORATE_TRY(internal::DecodeRecord(data));
  LoggedTransaction logged{.id = std::move(record.transaction_id),
                           .record = {.lsn = lsn,
                                      .time_unix_micros = record.time_unix_micros,
                                      .actor = std::move(record.actor)},
                           .keys = {}};
  for (internal::Change& change : record.changes) {
    if (auto* const key = std::get_if<internal::KeyChange>(&change)) {
      logged.keys.push_back({.key = std::move(key->key), .value = std::move(key->after)});
    }
  }
  return logged;
}

Status InstallLoggedObjects(const Snapshot& state, const log::LogStore& logs,
                            objects::PackInstaller& packs) {
  return internal::RedoStoredObjects(
      state.storage_id(),
      {.applied = state.position(), .durable = QUORATE_TRY(state.ObjectsDurable())}, logs, packs);
}

Status InstallUnappliedObjects(
    const Snapshot& state, const log::LogStore& logs, objects::PackInstaller& packs,
    const std::function<void(Lsn lsn, const std::string& name, const RefValue& value)>& visit) {
  return ForEachUnapplied(state, logs, [&](Lsn lsn, const internal::LogRecord& record) -> Status {
    for (const internal::Change& change : record.changes) {
      if (const auto* const add = std::get_if<internal::PackAdd>(&change)) {
        QUORATE_TRY(packs.Install(lsn, add->pack, nullptr));
      }
    }
    for (const internal::Change& change : record.changes) {
      if (const auto* const ref = std::get_if<internal::RefChange>(&change);
          ref != nullptr && ref->after) {
        visit(lsn, ref->name, *ref->after);
      }
    }
    return Ok();
  });
}

Result<std::optional<RepositoryInfo>> FindLoggedRepository(const Snapshot& state,
                                                           const log::LogStore& logs,
                                                           RepositoryId id) {
  std::optional<RepositoryInfo> info = QUORATE_TRY(state.FindRepository(id));
  const auto note = [&](Lsn lsn, const internal::LogRecord& record) {
    for (const internal::Change& change : record.changes) {
      if (const auto* const create = std::get_if<internal::RepositoryCreate>(&change);
          create != nullptr && create->repository == id) {
        info = {.id = id,
                .format = create->format,
                .created = lsn,
                .head = {.id = {}, .peeled = {}, .symref = create->default_branch},
                .ref_version = lsn};
      }
    }
    return Ok();
  };
  QUORATE_TRY(info ? Ok() : ForEachUnapplied(state, logs, note));
  return info;
}

}  // namespace quorate::txn
