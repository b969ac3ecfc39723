// TransactionManager::ReadSnapshot() for threads that may wait for the group.
#pragma once

#include <stop_token>
#include <utility>

#include "base/result.h"
#include "env/stage_times.h"
#include "env/wait.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {

inline Result<Snapshot> AwaitSnapshot(TransactionManager& transactions) {
  const env::StageTimer timer(env::Stage::kReplication);
  return env::Await<Result<Snapshot>>(
      [&](auto done) { transactions.ReadSnapshot(std::move(done)); });
}
inline Result<Snapshot> AwaitSnapshot(TransactionManager& transactions,
                                      const std::stop_token& cancelled) {
  const auto read = [&](auto done) { transactions.ReadSnapshot(std::move(done)); };
  return env::Await<Result<Snapshot>>({.cancelled = env::OnStop(cancelled)}, read)
      .value_or(Error(Code::kCancelled, "the read was cancelled"));
}

}  // namespace quorate::txn
