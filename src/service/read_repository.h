// Finds a repository and reads it, from a coroutine.
#pragma once

#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "base/result.h"
#include "cluster/common/repository.h"
#include "net/hop.h"
#include "service/config_overlay.h"
#include "service/services.h"

namespace quorate::service {

// Returns the repository, and opens it if necessary. Fails like RepositoryManager::Find().
Awaitable<Result<RepositoryHandle>> FindRepository(const Services& services, std::string name);

// A snapshot, and the record of the repository in it.
struct RepositoryView {
  txn::Snapshot snapshot;
  txn::RepositoryInfo info;
  const ConfigOverlay* overlay = nullptr;  // OverlayOf() the repository.
};
Result<RepositoryView> ViewOf(const cluster::Repository& repository, txn::Snapshot snapshot);
// Returns a snapshot with everything that was committed before this call.
Awaitable<Result<txn::Snapshot>> TakeSnapshot(txn::TransactionManager& transactions);
// The same, unless the request may read without a majority (stale_read.h).
Awaitable<Result<txn::Snapshot>> TakeSnapshot(cluster::Repository& repository);

// The second half of ReadRepository(). REQUIRES: `snapshot` is from TakeSnapshot(), or CurrentLsn() has returned a value.
template <class Read>
Awaitable<std::invoke_result_t<Read&, const RepositoryView&>> ReadOnPool(
    env::StrandPool& pool, cluster::Repository& repository, std::optional<txn::Snapshot> snapshot,
    Read read) {
  using T = std::invoke_result_t<Read&, const RepositoryView&>;
  auto work = [&repository, snapshot = std::move(snapshot), read = std::move(read)]() mutable -> T {
    if (!snapshot) {
      snapshot = QUORATE_TRY(repository.transactions().LocalSnapshot());
    }
    const RepositoryView view = QUORATE_TRY(ViewOf(repository, *std::move(snapshot)));
    return read(view);
  };
  return net::OnPool(pool, std::move(work));
}

// Calls `read(const RepositoryView&)` on `pool` and returns its Result. The view contains
// everything that was committed before this call. Also fails like ReadSnapshot(), and with
// kNotFound if the repository was deleted.
template <class Read>
Awaitable<std::invoke_result_t<Read&, const RepositoryView&>> ReadRepository(
    env::StrandPool& pool, cluster::Repository& repository, Read read) {
  // A hop between threads costs as much as a small answer. If this replica knows that it is
  // current, one task on the pool takes the snapshot and reads it.
  std::optional<txn::Snapshot> asked;
  if (!repository.transactions().CurrentLsn()) {
    Result<txn::Snapshot> snapshot = co_await TakeSnapshot(repository);
    if (!snapshot) {
      co_return std::move(snapshot).error();
    }
    asked = *std::move(snapshot);
  }
  co_return co_await ReadOnPool(pool, repository, std::move(asked), std::move(read));
}

// The same on the `git` pool.
template <class Read>
Awaitable<std::invoke_result_t<Read&, const RepositoryView&>> ReadRepository(
    const Services& services, cluster::Repository& repository, Read read) {
  return ReadRepository(services.deps.git, repository, std::move(read));
}

}  // namespace quorate::service
