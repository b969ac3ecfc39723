// Waits until this replica has applied everything that its group committed before the call. Blocks.
#pragma once

#include <chrono>

#include "base/result.h"
#include "cluster/common/replica_ids.h"
#include "env/wait.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster::internal {

// `timeout` applies to fast nodes, and is extended for slow ones.
inline Status WaitUntilCurrent(txn::TransactionManager& transactions,
                               std::chrono::milliseconds timeout) {
  const auto read = [&](auto done) { transactions.ReadSnapshot(std::move(done)); };
  QUORATE_TRY(
      env::Await<Result<txn::Snapshot>>({.timeout = transactions.pace().Extend(timeout)}, read)
          .value_or(Error(Code::kUnavailable, "the group has no leader now")));
  return Ok();
}

}  // namespace quorate::cluster::internal

namespace quorate::cluster {

// Waits for an election, for at most a second among fast nodes. Returns the leader, or 0 if the
// election has not ended.
inline NodeId AwaitLeader(const txn::TransactionManager& transactions, NodeId self) {
  NodeId leader;
  const auto is_elected = [&] {
    const bool leads = transactions.status().leading;
    leader = leads ? self : NodeOf(transactions.members().leader);
    return leads || (leader != NodeId{} && leader != self);
  };
  return env::RetryUntil({.pause = std::chrono::milliseconds(5),
                          .timeout = transactions.pace().Extend(std::chrono::seconds(1))},
                         is_elected)
             ? leader
             : NodeId{};
}

}  // namespace quorate::cluster
