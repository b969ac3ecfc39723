#include "txn/internal/older_ids.h"

#include <algorithm>
#include <cstdint>
#include <functional>

#include "txn/internal/formats/state_codec.h"
#include "txn/internal/formats/state_keys.h"

namespace quorate::txn::internal {

Result<std::optional<CommittedTransaction>> OlderIds::Find(const Snapshot& snapshot,
                                                           std::string_view id) {
  const MutexLock lock(mutex_);
  if (before_ != snapshot.TransactionsKnownFrom()) {
    places_ = QUORATE_TRY(ReadPlaces(snapshot));
    before_ = snapshot.TransactionsKnownFrom();
  }
  const std::size_t hash = std::hash<std::string_view>()(id);
  for (auto at = std::ranges::lower_bound(places_, hash, {}, &Place::hash);
       at != places_.end() && at->hash == hash; ++at) {
    const std::vector<RefEvent> first =
        QUORATE_TRY(snapshot.EventsFrom(at->repository, at->lsn, 0, 1));
    if (!first.empty() && first.front().transaction_id == id) {
      return std::optional(CommittedTransaction{.lsn = at->lsn,
                                                .time_unix_micros = first.front().time_unix_micros,
                                                .actor = first.front().actor});
    }
  }
  return std::optional<CommittedTransaction>();
}

// The events of each repository are stored newest first.
Result<std::vector<OlderIds::Place>> OlderIds::ReadPlaces(const Snapshot& snapshot) {
  const StorageId storage_id = snapshot.storage_id();
  const auto begin_of = [storage_id](RepositoryId repository) {
    return HistoryPrefix(storage_id, History::kRefs, repository);
  };
  const auto it = snapshot.view().NewIterator(kv::Family::kState, begin_of(RepositoryId{0}),
                                              begin_of(RepositoryId{UINT64_MAX}));
  std::vector<Place> places;
  RepositoryId repository;
  Lsn before = snapshot.TransactionsKnownFrom();
  std::uint64_t count = 0;
  while (it->Valid()) {
    const std::optional<Lsn> lsn = LsnOfHistoryKey(it->key());
    if (!lsn || *lsn == Lsn{}) {
      return Error(Code::kCorruption, "a key of the history is not readable");
    }
    if (RepositoryOfHistoryKey(it->key()) != repository) {
      repository = RepositoryOfHistoryKey(it->key());
      before = snapshot.TransactionsKnownFrom();
      count = 0;
    }
    if (count == kTransactionIdsKept) {
      it->Seek(begin_of(repository.Next()));
    } else if (*lsn >= before) {  // One entry may have a million events.
      it->Seek(HistoryOf(storage_id, History::kRefs, repository, Lsn{before.value - 1}));
    } else {
      const RefEvent event = QUORATE_TRY(DecodeEvent(*lsn, it->value()));
      places.push_back({.hash = std::hash<std::string_view>()(event.transaction_id),
                        .repository = repository,
                        .lsn = *lsn});
      before = *lsn;
      ++count;
      it->Next();
    }
  }
  QUORATE_TRY(it->status());
  std::ranges::stable_sort(places, {}, &Place::hash);
  return places;
}

}  // namespace quorate::txn::internal
