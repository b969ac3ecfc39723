// Worker: a request that runs as a fiber (net/fiber.h).
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <type_traits>
#include <utility>

#include "base/result.h"
#include "cluster/common/repository.h"
#include "net/client.h"
#include "net/fiber.h"
#include "service/admission/admission.h"
#include "service/services.h"

namespace quorate::service {

class QueryCharges;

// Belongs to that function.
class Worker {
 public:
  // All references outlive it. `cancelled` is requested when the client has cancelled.
  Worker(const Services& services, net::Fiber& fiber, net::Client& client,
         std::stop_token cancelled)
      : services_(services), fiber_(fiber), client_(client), cancelled_(std::move(cancelled)) {}
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  const Services& services() const { return services_; }
  net::Fiber& fiber() { return fiber_; }
  net::Client& client() { return client_; }
  const std::stop_token& cancelled() const { return cancelled_; }

  // Long work calls it often. It lets other requests have the thread now and then. kCancelled: the client has cancelled.
  Status Pace();
  // Takes the place of a query. A download returns it early, because it may wait for slow clients.
  void HoldPlace(Admission::Grant place) { place_.emplace(std::move(place)); }
  void ReturnPlace() { place_.reset(); }
  // From now on its memory and processes count as those of downloads.
  void BeginDownload();
  // Runs a query, and runs it again if it had to return its memory for another request (admission/deadlock_breaker.h).
  // That happens only while `may_restart` returns true: the query has had no effect, and has sent nothing.
  Status RunRestartable(const std::function<Status()>& query,
                        const std::function<bool()>& may_restart);
  // As Admission::Admit().
  Result<Admission::Grant> Admit(WorkClass work, std::uint64_t bytes = 0);
  // As query::Repo::Charge(). The result may outlive the worker, and then counts no longer.
  Result<std::shared_ptr<const void>> Charge(std::uint64_t bytes);
  // Returns everything that was committed before this call.
  Result<txn::Snapshot> CurrentSnapshot(txn::TransactionManager& transactions);
  // The same, unless the request may read without a majority (stale_read.h).
  Result<txn::Snapshot> SnapshotOf(cluster::Repository& repository);

  // Runs a function that waits for other nodes on the pool `commands`.
  template <class Work>
  std::invoke_result_t<Work&> Command(Work work) {
    CallerPool pool = services_.admission.Threads(ThreadsFor::kCommands, client_);
    return fiber_.Await<std::invoke_result_t<Work&>>(
        [&] { return net::OnPool(pool, std::move(work)); });
  }

 private:
  Result<Admission::Grant> Acquire(WorkClass work, Demand demand);
  Status PrepareRestart();

  const Services& services_;
  net::Fiber& fiber_;
  net::Client& client_;
  const std::stop_token cancelled_;
  std::optional<std::chrono::nanoseconds> slice_began_;
  std::optional<Admission::Grant> place_;
  std::shared_ptr<QueryCharges> charges_;  // Null before the first.
  bool is_download_ = false;
  const std::function<bool()>* may_restart_ = nullptr;
  std::uint64_t restart_bytes_ = 0;  // What the query needed when it was asked to restart, or 0.
};

}  // namespace quorate::service
