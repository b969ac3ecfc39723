#include "service/read/worker.h"

#include <chrono>

#include "service/channel.h"
#include "service/read_repository.h"

namespace quorate::service {

Status Worker::Pace() {
  constexpr std::chrono::milliseconds kSlice(10);
  const std::chrono::nanoseconds now = services_.deps.clock.Monotonic();
  if (now - slice_began_.value_or(now) > kSlice) {
    slice_began_.reset();
    fiber_.Yield();
  } else {
    slice_began_ = slice_began_.value_or(now);
  }
  return cancelled_.stop_requested() ? ClientGone() : Ok();
}

Result<txn::Snapshot> Worker::CurrentSnapshot(txn::TransactionManager& transactions) {
  if (transactions.CurrentLsn()) {
    return transactions.LocalSnapshot();
  }
  return fiber_.Await<Result<txn::Snapshot>>(
      [&transactions] { return TakeSnapshot(transactions); });
}

}  // namespace quorate::service
