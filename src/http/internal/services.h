// Services: what all request handlers share. Below it, functions with which they find and read a
// repository and send errors.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <semaphore>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "base/result.h"
#include "cluster/node.h"
#include "http/internal/child_gate.h"
#include "http/internal/exchange.h"
#include "http/internal/http_metrics.h"
#include "http/internal/pack_cache.h"
#include "http/ref_cache.h"
#include "http/server.h"
#include "http/view_cache.h"
#include "net/hop.h"

namespace quorate::http {

extern const std::string_view kAgent;  // What this server calls itself.

// Safe from any thread. Outlives all requests.
struct Services {
  const HttpOptions& options;
  const HttpDeps& deps;
  HttpMetrics& metrics;
  RefCache& refs;
  ViewCache& views;
  PackCache& packs;
  ChildGate& children;  // For `git upload-pack`.
  ChildGate& indexers;  // For `git index-pack` while a pack arrives.
  const std::atomic<bool>& stopping;
  const std::atomic<std::uint16_t>& port;  // The listening port; 0 until it is known.
  std::counting_semaphore<>& jobs;         // How many more jobs may run (job.h).
};

using RepositoryHandle = std::shared_ptr<cluster::Repository>;

// Returns the repository, and opens it if necessary. Fails like Node::FindRepository().
Awaitable<Result<RepositoryHandle>> FindRepository(const Services& services, std::string name);

// A snapshot, and the record of the repository in it.
struct RepositoryView {
  txn::Snapshot snapshot;
  txn::RepositoryInfo info;
};
Result<RepositoryView> ViewOf(const cluster::Repository& repository, txn::Snapshot snapshot);
// Returns a snapshot with everything that was committed before this call.
Awaitable<Result<txn::Snapshot>> TakeSnapshot(cluster::Repository& repository);

// Calls `read(const RepositoryView&)` on the `git` pool and returns its Result. The view contains
// everything that was committed before this call. Also fails like ReadSnapshot(), and with
// kNotFound if the repository was deleted.
template <class Read>
Awaitable<std::invoke_result_t<Read&, const RepositoryView&>> ReadRepository(
    const Services& services, cluster::Repository& repository, Read read) {
  using T = std::invoke_result_t<Read&, const RepositoryView&>;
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
  auto work = [&repository, &asked, &read]() -> T {
    if (!asked) {
      asked = QUORATE_TRY(repository.transactions().LocalSnapshot());
    }
    const RepositoryView view = QUORATE_TRY(ViewOf(repository, *std::move(asked)));
    return read(view);
  };
  co_return co_await net::OnPool(services.deps.git, std::move(work));
}

// Sends an error as text, with the status of error_map.h. The connection stays open.
Awaitable<void> SendError(Exchange& exchange, const Error& error);
// Sends an error of RequestBody::Read() as a 4xx. If the client has left, only the access log shows
// it.
Awaitable<void> SendBodyError(Exchange& exchange, const Error& error);
Error ClientGone();
Awaitable<void> SendText(Exchange& exchange, unsigned status, std::string_view text);
// Sends 405 with the header `Allow`. HEAD is added if `allowed` begins with GET.
Awaitable<void> SendMethodNotAllowed(Exchange& exchange, std::string_view allowed);

// Status 200 with one of Git's content types.
ResponseHead GitHead(std::string content_type);

}  // namespace quorate::http
