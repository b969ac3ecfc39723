#include "txn/stored_tail.h"

#include <fmt/format.h>

#include <utility>
#include <variant>

#include "txn/entry_trial.h"
#include "txn/internal/formats/entry_codec.h"
#include "txn/stamped_key.h"

namespace quorate::txn {
namespace {

Status InstallOfTail(Lsn lsn, const internal::LogRecord& record, objects::PackInstaller& packs) {
  for (const internal::Change& change : record.changes) {
    if (const auto* const add = std::get_if<internal::PackAdd>(&change)) {
      QUORATE_TRY(packs.Install(lsn, add->pack, nullptr));
    } else if (const auto* const drop = std::get_if<internal::ObjectDrop>(&change)) {
      QUORATE_TRY(packs.Drop(lsn, drop->names));
    }
  }
  return Ok();
}

void AddToTail(Lsn lsn, const internal::LogRecord& record, StoredTail& tail) {
  const auto add_move = [&](const std::string& name, const auto& change) {
    tail.moves.push_back({.lsn = lsn,
                          .transaction_id = record.transaction_id,
                          .actor = record.actor,
                          .time_unix_micros = record.time_unix_micros,
                          .name = name,
                          .before = change.before,
                          .after = change.after});
  };
  for (const internal::Change& change : record.changes) {
    if (const auto* const ref = std::get_if<internal::RefChange>(&change)) {
      add_move(ref->name, *ref);
    } else if (const auto* const head = std::get_if<internal::HeadChange>(&change)) {
      add_move("HEAD", *head);
    } else if (const auto* const key = std::get_if<internal::KeyChange>(&change)) {
      tail.keys[StoredKeyOf(key->key, lsn)] = key->after;
    } else if (const auto* const config = std::get_if<internal::ConfigChange>(&change)) {
      tail.config[config->name] = config->after;
    } else if (const auto* const create = std::get_if<internal::RepositoryCreate>(&change)) {
      tail.created = {.id = create->repository,
                      .format = create->format,
                      .created = lsn,
                      .head = {.id = {}, .peeled = {}, .symref = create->default_branch},
                      .ref_version = lsn};
    } else if (std::holds_alternative<internal::RepositoryDelete>(change)) {
      tail.deletes = true;
    }
  }
}

}  // namespace

StoredTail ReadStoredTail(const Snapshot& state, const log::LogStore& logs,
                          objects::PackInstaller* packs) {
  StoredTail tail{.last = state.position()};
  EntryTrial trial(state.storage_id(), state.view(), state.position());
  const auto visit = [&](const consensus::Entry& entry) -> Status {
    if (!trial.Fits(entry)) {
      return Error(Code::kCorruption,
                   fmt::format("entry {} continues another history", entry.lsn.value));
    }
    if (entry.type == consensus::EntryType::kNormal && !entry.data.empty()) {
      const internal::LogRecord record = QUORATE_TRY(internal::DecodeRecord(entry.data));
      QUORATE_TRY(packs == nullptr ? Ok() : InstallOfTail(entry.lsn, record, *packs));
      AddToTail(entry.lsn, record, tail);
    }
    tail.last = entry.position();
    return Ok();
  };
  const Result<log::StoredLog> stored =
      logs.Load(state.storage_id(), {.applied = state.position(), .durable = state.lsn()}, visit);
  if (!stored) {
    tail.end = stored.error();
  } else if (stored->truncated.lsn > state.lsn()) {
    tail.end = Error(Code::kCorruption,
                     fmt::format("the entries after {} are missing", state.lsn().value));
  }
  return tail;
}

}  // namespace quorate::txn
