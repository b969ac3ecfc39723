// Worker: a request that runs as a pausable function (net/pausable.h).
#pragma once

#include <chrono>
#include <optional>
#include <stop_token>
#include <type_traits>
#include <utility>

#include "base/result.h"
#include "cluster/common/repository.h"
#include "net/client.h"
#include "net/pausable.h"
#include "service/services.h"

namespace quorate::service {

// Belongs to that function.
class Worker {
 public:
  // All references outlive it. `cancelled` is requested when the client has given up.
  Worker(const Services& services, net::Pauser& pauser, net::Client& client,
         std::stop_token cancelled)
      : services_(services), pauser_(pauser), client_(client), cancelled_(std::move(cancelled)) {}

  const Services& services() const { return services_; }
  net::Pauser& pauser() { return pauser_; }
  net::Client& client() { return client_; }
  const std::stop_token& cancelled() const { return cancelled_; }

  // Long work calls it often. It lets other requests have the thread now and then. kCancelled: the client has given up.
  Status Pace();
  // Returns everything that was committed before this call.
  Result<txn::Snapshot> CurrentSnapshot(txn::TransactionManager& transactions);

  // Runs a function that waits for other nodes on the pool `commands`.
  template <class Work>
  std::invoke_result_t<Work&> Command(Work work) {
    return pauser_.Await<std::invoke_result_t<Work&>>(
        [&] { return net::OnPool(services_.deps.commands, std::move(work)); });
  }

 private:
  const Services& services_;
  net::Pauser& pauser_;
  net::Client& client_;
  const std::stop_token cancelled_;
  std::optional<std::chrono::nanoseconds> slice_began_;
};

}  // namespace quorate::service
