#include "txn/snapshot.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "txn/internal/apply/applied_position.h"
#include "txn/internal/formats/state_codec.h"
#include "txn/internal/formats/state_keys.h"
#include "txn/stored_replica.h"
#include "txn/transaction_records.h"

namespace quorate::txn {
namespace {

using kv::Family;

// Calls `visit` for each pair whose key begins with `prefix`, until `visit` returns false.
Status Walk(const kv::Reader& view, const std::string& prefix,
            const std::function<Result<bool>(std::string_view, std::string_view)>& visit,
            const std::string& first = "") {
  const std::string end = internal::PrefixEnd(prefix);
  const auto it = view.NewIterator(Family::kState, std::clamp(first, prefix, end), end);
  for (; it->Valid(); it->Next()) {
    const bool more = QUORATE_TRY(visit(it->key(), it->value()));
    if (!more) {
      return Ok();
    }
  }
  return it->status();
}

Result<Lsn> LsnOf(std::string_view history_key) {
  const std::optional<Lsn> lsn = internal::LsnOfHistoryKey(history_key);
  return lsn ? Result<Lsn>(*lsn) : Error(Code::kCorruption, "a key of the history is not readable");
}

Result<RefEvent> RefEventOf(std::string_view key, std::string_view bytes) {
  const Lsn lsn = QUORATE_TRY(LsnOf(key));
  RefEvent event = QUORATE_TRY(internal::DecodeEvent(lsn, bytes));
  event.index = internal::IndexOfHistoryKey(key);
  return event;
}

// The events of references by one entry, the last one first.
std::unique_ptr<kv::Iterator> IterateEntry(const kv::Reader& view, StorageId storage_id,
                                           RepositoryId repository, Lsn lsn) {
  const std::string prefix =
      internal::HistoryOf(storage_id, internal::History::kRefs, repository, lsn);
  return view.NewIterator(Family::kState, prefix, internal::PrefixEnd(prefix));
}

// Calls `visit` for the events of entries up to `newest`, newest first, until it returns false.
Status WalkEvents(const kv::Reader& view, StorageId storage_id, internal::History history,
                  RepositoryId repository, Lsn newest,
                  const std::function<Result<bool>(std::string_view, std::string_view)>& visit) {
  const std::string prefix = internal::HistoryPrefix(storage_id, history, repository);
  const auto it =
      view.NewIterator(Family::kState, internal::HistoryOf(storage_id, history, repository, newest),
                       internal::PrefixEnd(prefix));
  for (; it->Valid(); it->Next()) {
    const bool more = QUORATE_TRY(visit(it->key(), it->value()));
    if (!more) {
      return Ok();
    }
  }
  return it->status();
}

}  // namespace

Result<Snapshot> Snapshot::Take(StorageId storage_id, const kv::Store& store) {
  std::shared_ptr<const kv::Snapshot> view = store.TakeSnapshot();
  const Position applied = QUORATE_TRY(internal::ReadApplied(storage_id, *view));
  return Snapshot(storage_id, std::move(view), applied, nullptr);
}

Result<Snapshot> Snapshot::Take(StorageId storage_id, const kv::Store& store,
                                const internal::AppliedPosition& applied) {
  std::optional<internal::AppliedPosition::Known> known = applied.Read();
  if (!known) {
    return Take(storage_id, store);
  }
  std::shared_ptr<const kv::Snapshot> view = store.TakeSnapshot();
  if (!applied.Holds(*known)) {  // A write is under way, and the view may or may not contain it.
    return Take(storage_id, store);
  }
  return Snapshot(storage_id, std::move(view), known->applied, std::move(known->repository));
}

Result<std::optional<RepositoryInfo>> Snapshot::FindRepository(RepositoryId repository) const {
  if (repository_ != nullptr && repository_->id == repository) {
    return std::optional(*repository_);
  }
  const auto bytes =
      QUORATE_TRY(view_->Get(Family::kState, internal::RepositoryKey(storage_id_, repository)));
  if (!bytes) {
    return std::optional<RepositoryInfo>();
  }
  RepositoryInfo info = QUORATE_TRY(internal::DecodeRepository(repository, *bytes));
  return std::optional(std::move(info));
}

Result<std::optional<RefValue>> Snapshot::FindRef(RepositoryId repository,
                                                  std::string_view name) const {
  const auto bytes =
      QUORATE_TRY(view_->Get(Family::kState, internal::RefKey(storage_id_, repository, name)));
  if (!bytes) {
    return std::optional<RefValue>();
  }
  RefValue value = QUORATE_TRY(internal::DecodeRefValue(*bytes));
  return std::optional(std::move(value));
}

Status Snapshot::ForEachRef(RepositoryId repository, std::string_view prefix,
                            const std::function<bool(const Ref&)>& visit) const {
  return ForEachRefIn(repository, {.prefix = prefix}, visit);
}

Status Snapshot::ForEachRefIn(RepositoryId repository, const RefRange& range,
                              const std::function<bool(const Ref&)>& visit) const {
  const auto key_of = [&](std::string_view name) {
    return internal::RefKey(storage_id_, repository, name);
  };
  const std::string first = key_of(std::max(range.prefix, range.first));
  std::string end = internal::PrefixEnd(key_of(range.prefix));
  if (!range.end.empty()) {
    end = std::min(end, key_of(range.end));
  }
  if (first >= end) {
    return Ok();
  }
  const auto it = view_->NewIterator(Family::kState, first, end);
  for (Ref ref; it->Valid(); it->Next()) {
    ref.name = internal::RefNameOfKey(it->key());
    ref.value = QUORATE_TRY(internal::DecodeRefValue(it->value()));
    if (!visit(ref)) {
      return Ok();
    }
  }
  return it->status();
}

Result<std::vector<std::string>> Snapshot::FindConfig(RepositoryId repository,
                                                      std::string_view name) const {
  const auto bytes =
      QUORATE_TRY(view_->Get(Family::kState, internal::ConfigKey(storage_id_, repository, name)));
  if (!bytes) {
    return std::vector<std::string>();
  }
  return internal::DecodeConfig(*bytes);
}

Status Snapshot::ForEachConfig(RepositoryId repository, std::string_view prefix,
                               const std::function<bool(const git::ConfigEntry&)>& visit) const {
  return Walk(*view_, internal::ConfigKey(storage_id_, repository, prefix),
              [&](std::string_view key, std::string_view bytes) -> Result<bool> {
                git::ConfigEntry entry{.name = std::string(internal::NameOfConfigKey(key)),
                                       .values = {}};
                entry.values = QUORATE_TRY(internal::DecodeConfig(bytes));
                return visit(entry);
              });
}

Result<std::optional<std::string>> Snapshot::FindKey(std::string_view key) const {
  const auto bytes = QUORATE_TRY(view_->Get(Family::kState, internal::UserKey(storage_id_, key)));
  if (!bytes) {
    return std::optional<std::string>();
  }
  std::string value = QUORATE_TRY(internal::DecodeKeyValue(*bytes));
  return std::optional(std::move(value));
}

Status Snapshot::ForEachKey(
    std::string_view prefix,
    const std::function<bool(std::string_view key, std::string_view value)>& visit,
    std::string_view first) const {
  return Walk(
      *view_, internal::UserKey(storage_id_, prefix),
      [&](std::string_view key, std::string_view bytes) -> Result<bool> {
        const std::string value = QUORATE_TRY(internal::DecodeKeyValue(bytes));
        return visit(internal::NameOfUserKey(key), value);
      },
      internal::UserKey(storage_id_, first));
}

// Calls `visit` for the events of entries up to `newest`, newest first, until it returns false.
Status Snapshot::WalkHistory(RepositoryId repository, Lsn newest,
                             const std::function<bool(RefEvent)>& visit) const {
  return WalkEvents(*view_, storage_id_, internal::History::kRefs, repository, newest,
                    [&](std::string_view key, std::string_view bytes) -> Result<bool> {
                      RefEvent event = QUORATE_TRY(RefEventOf(key, bytes));
                      return visit(std::move(event));
                    });
}

Result<std::vector<RefEvent>> Snapshot::History(RepositoryId repository, std::string_view name,
                                                std::size_t count_max) const {
  std::vector<RefEvent> events;
  if (count_max == 0) {
    return events;
  }
  QUORATE_TRY(WalkHistory(repository, applied_.lsn, [&](RefEvent event) {
    if (name.empty() || event.name == name) {
      events.push_back(std::move(event));
    }
    return events.size() < count_max;
  }));
  return events;
}

Status Snapshot::ForEachEvent(RepositoryId repository,
                              const std::function<bool(const RefEvent& event)>& visit) const {
  return WalkHistory(repository, applied_.lsn,
                     [&visit](const RefEvent& event) { return visit(event); });
}

Result<std::vector<RefEvent>> Snapshot::EventsOf(RepositoryId repository, Lsn lsn) const {
  std::vector<RefEvent> events;
  QUORATE_TRY(WalkHistory(repository, lsn, [&](RefEvent event) {
    if (event.lsn != lsn) {
      return false;
    }
    events.push_back(std::move(event));
    return true;
  }));
  return events;
}

// Iterators run from the last event to the first, so this reads a range of indexes and reverses it. A
// range may be empty, because the entry's events in other repositories have indexes too.
Result<std::vector<RefEvent>> Snapshot::EventsFrom(RepositoryId repository, Lsn lsn,
                                                   std::uint32_t first,
                                                   std::size_t count_max) const {
  std::vector<RefEvent> events;
  const auto newest = IterateEntry(*view_, storage_id_, repository, lsn);
  if (!newest->Valid() || count_max == 0) {
    QUORATE_TRY(newest->status());
    return events;
  }
  const std::uint64_t end = QUORATE_TRY(RefEventOf(newest->key(), newest->value())).index + 1ULL;
  const auto key_of = [&](std::uint64_t index) {
    return internal::HistoryKey(storage_id_, internal::History::kRefs, repository, lsn,
                                static_cast<std::uint32_t>(index));
  };
  for (std::uint64_t from = first; events.empty() && from < end;) {
    const std::uint64_t count = std::min<std::uint64_t>(count_max, end - from);
    const auto it = view_->NewIterator(Family::kState, key_of(from + count - 1),
                                       internal::PrefixEnd(key_of(from)));
    for (; it->Valid(); it->Next()) {
      events.push_back(QUORATE_TRY(RefEventOf(it->key(), it->value())));
    }
    QUORATE_TRY(it->status());
    from += count;
  }
  std::ranges::reverse(events);
  return events;
}

Result<std::vector<std::string>> Snapshot::PushOptionsOf(RepositoryId repository, Lsn lsn) const {
  const auto bytes = QUORATE_TRY(
      view_->Get(Family::kState, internal::PushOptionsKey(storage_id_, repository, lsn)));
  if (bytes) {
    return internal::DecodePushOptions(*bytes);
  }
  // An entry of format 1 leaves a copy in each event.
  const auto it = IterateEntry(*view_, storage_id_, repository, lsn);
  if (it->Valid()) {
    return internal::DecodePushOptionsOfEvent(it->value());
  }
  QUORATE_TRY(it->status());
  return std::vector<std::string>();
}

Result<std::vector<ConfigEvent>> Snapshot::ConfigEventsOf(RepositoryId repository, Lsn lsn) const {
  std::vector<ConfigEvent> events;
  const auto add = [&](std::string_view key, std::string_view bytes) -> Result<bool> {
    const Lsn at = QUORATE_TRY(LsnOf(key));
    if (at != lsn) {
      return false;
    }
    events.push_back(QUORATE_TRY(internal::DecodeConfigEvent(at, bytes)));
    return true;
  };
  QUORATE_TRY(WalkEvents(*view_, storage_id_, internal::History::kConfig, repository, lsn, add));
  return events;
}

Result<std::vector<LfsEvent>> Snapshot::LfsEventsOf(Lsn lsn) const {
  std::vector<LfsEvent> events;
  QUORATE_TRY(Walk(
      *view_,
      internal::HistoryOf(storage_id_, internal::History::kLfs, internal::kWholePartition, lsn),
      [&](std::string_view, std::string_view bytes) -> Result<bool> {
        events.push_back(QUORATE_TRY(internal::DecodeLfsEvent(lsn, bytes)));
        return true;
      }));
  return events;
}

Result<bool> Snapshot::HasHadLfsFiles() const {
  return QUORATE_TRY(view_->Get(Family::kState, internal::LfsUseKey(storage_id_))).has_value();
}

Result<Lsn> Snapshot::LfsVersion() const {
  const auto bytes = QUORATE_TRY(view_->Get(Family::kState, internal::LfsVersionKey(storage_id_)));
  return bytes ? internal::DecodeLsn(*bytes) : Result<Lsn>(Lsn{});
}

// The newest entry in (after, last] that has events.
Result<std::optional<Lsn>> Snapshot::FindNewestChange(RepositoryId repository, Lsn after, Lsn last,
                                                      ChangeKinds kinds) const {
  std::optional<Lsn> newest;
  for (const internal::History history :
       {internal::History::kRefs, internal::History::kConfig, internal::History::kLfs}) {
    if (history == internal::History::kLfs && kinds == ChangeKinds::kWithoutLfs) {
      continue;
    }
    const RepositoryId owner =
        history == internal::History::kLfs ? internal::kWholePartition : repository;
    const auto it =
        view_->NewIterator(Family::kState, internal::HistoryOf(storage_id_, history, owner, last),
                           internal::HistoryOf(storage_id_, history, owner, after));
    if (it->Valid()) {
      newest = std::max(newest, std::optional(QUORATE_TRY(LsnOf(it->key()))));
    }
    QUORATE_TRY(it->status());
  }
  return newest;
}

// The events are stored newest first, and a reader of changes wants the oldest. It is usually near
// `lsn`. So this looks at stretches of the log that grow until one has an event, and then shrink.
Result<std::optional<Lsn>> Snapshot::FindChangeAfter(RepositoryId repository, Lsn lsn,
                                                     ChangeKinds kinds) const {
  const auto info = QUORATE_TRY(FindRepository(repository));
  std::optional<Lsn> found;
  const Lsn lfs_version = kinds == ChangeKinds::kAll ? QUORATE_TRY(LfsVersion()) : Lsn{};
  // Nothing is left to look at after this entry.
  Lsn last = info ? std::max(info->ref_version, lfs_version) : lsn;
  for (std::uint64_t width = 1; lsn < last;) {
    const Lsn end{lsn.value + std::min(width, last.value - lsn.value)};
    if (const auto newest = QUORATE_TRY(FindNewestChange(repository, lsn, end, kinds))) {
      found = newest;
      last = Lsn{newest->value - 1};
      width = (width + 1) / 2;
    } else {
      lsn = end;
      width *= 2;
    }
  }
  return found;
}

// A node that lags has an earlier epoch, so the entries need not be in the order of their epochs.
Result<std::optional<Lsn>> Snapshot::FindEpochStart(std::uint64_t epoch) const {
  std::optional<Lsn> first;
  const auto visit = [&first](std::string_view, std::string_view bytes) -> Result<bool> {
    const Lsn lsn = QUORATE_TRY(internal::DecodeLsn(bytes));
    first = std::min(first.value_or(lsn), lsn);
    return true;
  };
  QUORATE_TRY(Walk(*view_, internal::EpochPrefix(storage_id_), visit,
                   internal::EpochKey(storage_id_, epoch)));
  return first;
}

Result<std::optional<RefValue>> Snapshot::FindRefAt(RepositoryId repository, std::string_view name,
                                                    Lsn lsn) const {
  std::optional<RefValue> value;
  QUORATE_TRY(WalkHistory(repository, lsn, [&](RefEvent event) {
    if (event.name != name) {
      return true;
    }
    value = std::move(event.after);
    return false;
  }));
  return value;
}

Result<std::optional<CommittedTransaction>> Snapshot::FindTransaction(std::string_view id) const {
  const std::uint64_t oldest = internal::OldestGeneration(applied_.lsn);
  for (std::uint64_t generation = internal::GenerationOf(applied_.lsn);; --generation) {
    const auto bytes = QUORATE_TRY(
        view_->Get(Family::kState, internal::TransactionKey(storage_id_, generation, id)));
    if (bytes) {
      CommittedTransaction transaction = QUORATE_TRY(internal::DecodeTransaction(*bytes));
      return std::optional(std::move(transaction));
    }
    if (generation == oldest) {
      return std::optional<CommittedTransaction>();
    }
  }
}

Lsn Snapshot::TransactionsKnownFrom() const {
  const Lsn first{internal::OldestGeneration(applied_.lsn) * internal::kGenerationEntries};
  return std::max(first, kBootstrapPosition.lsn.Next());
}

Result<Lsn> Snapshot::ObjectsDurable() const {
  return internal::ReadObjectsDurable(storage_id_, *view_);
}

Result<std::uint64_t> Snapshot::HistoryHash() const {
  return internal::ReadHistoryHash(storage_id_, *view_);
}

Result<std::uint64_t> Snapshot::CountTransactions() const {
  std::uint64_t count = 0;
  QUORATE_TRY(Walk(*view_, internal::TransactionsPrefix(storage_id_),
                   [&](std::string_view, std::string_view) -> Result<bool> {
                     ++count;
                     return true;
                   }));
  return count;
}

Status ForEachTransactionId(
    const Snapshot& snapshot,
    const std::function<void(std::string_view id, const CommittedTransaction&)>& visit) {
  const std::size_t id_at = internal::TransactionKey(snapshot.storage_id(), 0, "").size();
  return Walk(snapshot.view(), internal::TransactionsPrefix(snapshot.storage_id()),
              [&](std::string_view key, std::string_view value) -> Result<bool> {
                visit(key.substr(std::min(id_at, key.size())),
                      QUORATE_TRY(internal::DecodeTransaction(value)));
                return true;
              });
}

Status ForEachTransaction(const Snapshot& snapshot,
                          const std::function<void(const CommittedTransaction&)>& visit) {
  return ForEachTransactionId(
      snapshot, [&visit](std::string_view, const CommittedTransaction& one) { visit(one); });
}

void EraseState(StorageId storage_id, kv::WriteBatch& batch) {
  std::string first = internal::PartitionPrefix(storage_id);
  std::string last = internal::PrefixEnd(first);
  batch.DeleteRange(Family::kState, std::move(first), std::move(last));
}

}  // namespace quorate::txn
