// Waits until this replica has applied everything that its group committed before the call. Blocks.
#pragma once

#include <chrono>
#include <future>
#include <memory>

#include "base/result.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster::internal {

inline Status WaitUntilCurrent(txn::TransactionManager& transactions,
                               std::chrono::milliseconds timeout) {
  const auto current = std::make_shared<std::promise<Status>>();
  std::future<Status> answer = current->get_future();
  transactions.ReadSnapshot([current](const Result<txn::Snapshot>& snapshot) {
    current->set_value(snapshot ? Ok() : Status(snapshot.error()));
  });
  return answer.wait_for(timeout) == std::future_status::ready
             ? answer.get()
             : Error(Code::kUnavailable, "the group has no leader now");
}

}  // namespace quorate::cluster::internal
