// OlderIds finds the transactions whose ids the state has forgotten, in the history of references.
//
// The state keeps ids for a number of entries, and consumers may cause most of those. Clients are promised a number of
// changes. So this index has the last kTransactionIdsKept entries before Snapshot::TransactionsKnownFrom() that moved a
// reference. It lives in memory only, so replicas store the same whatever release they run.
//
// It is built at the first question, and again when the state has forgotten more. It takes 24 bytes for each id.
//
// Safe from any thread; blocks on the store.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "txn/snapshot.h"

namespace quorate::txn::internal {

class OlderIds {
 public:
  // All snapshots are of one replica.
  Result<std::optional<CommittedTransaction>> Find(const Snapshot& snapshot, std::string_view id);

 private:
  struct Place {
    std::size_t hash;  // Of the id.
    RepositoryId repository;
    Lsn lsn;
  };

  static Result<std::vector<Place>> ReadPlaces(const Snapshot& snapshot);

  Mutex mutex_;
  Lsn before_ QUORATE_GUARDED_BY(mutex_) = kBootstrapPosition.lsn.Next();
  std::vector<Place> places_ QUORATE_GUARDED_BY(mutex_);  // Ordered by hash.
};

}  // namespace quorate::txn::internal
