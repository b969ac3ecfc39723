// The records of the recent transactions of a partition. They outlast the entries of the log.
#pragma once

#include <functional>

#include "base/result.h"
#include "txn/snapshot.h"

namespace quorate::txn {

// Visits at least those from Snapshot::TransactionsKnownFrom() on, in no order. Blocks. kCorruption.
Status ForEachTransaction(const Snapshot& snapshot,
                          const std::function<void(const CommittedTransaction&)>& visit);

}  // namespace quorate::txn
