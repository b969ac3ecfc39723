#include "cluster/meta/running_time.h"

#include <algorithm>
#include <cstdint>

#include "base/bytes.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

using std::chrono::microseconds;

constexpr const char* kRunningTimeKey = "cluster/running-time";
constexpr std::chrono::minutes kFirstTickAfter(1);
constexpr std::chrono::minutes kTickLateMax(1);

Result<microseconds> ReadRunningTime(const txn::Snapshot& meta) {
  const std::optional<std::string> value = QUORATE_TRY(meta.FindKey(kRunningTimeKey));
  if (value && value->size() != sizeof(std::uint64_t)) {
    return Error(Code::kCorruption, "the running time in the catalog is not a number");
  }
  return microseconds(value ? static_cast<std::int64_t>(ReadBigEndian64(*value)) : 0);
}

}  // namespace

Result<microseconds> RunningTime::Passed() const {
  return ReadRunningTime(QUORATE_TRY(deps_.meta.LocalSnapshot()));
}

Result<microseconds> RunningTime::Estimate(const txn::Snapshot& meta) {
  const microseconds stored = QUORATE_TRY(ReadRunningTime(meta));
  const Term term = meta.position().term;
  const MutexLock lock(mutex_);
  const std::chrono::nanoseconds now = deps_.clock.SinceBoot();
  // The cluster may have been down before a new term, so the time since the last tick is dropped.
  if (anchor_ && term <= anchor_->term) {
    const microseconds estimate =
        anchor_->value + std::chrono::floor<microseconds>(now - anchor_->seen_at);
    if (estimate >= stored) {
      return estimate;
    }
  }
  anchor_ = {.term = term, .value = stored, .seen_at = now};
  return stored;
}

Result<microseconds> RunningTime::Stamp() {
  const microseconds estimate = QUORATE_TRY(Estimate(QUORATE_TRY(txn::AwaitSnapshot(deps_.meta))));
  return deps_.meta.status().leading ? estimate : estimate + kTickMax + kTickLateMax;
}

// The first ticks of a term come at doubling intervals, so that frequent changes of leaders do not stop the counter.
Status RunningTime::Poll() {
  const microseconds stored = QUORATE_TRY(Passed());
  MutexLock lock(mutex_);
  const microseconds counted = anchor_ ? stored - anchor_->value : microseconds(0);
  lock.Unlock();
  return TickAfter(std::min<microseconds>(
                       {deps_.tick, kTickMax, std::max<microseconds>(counted, kFirstTickAfter)}),
                   {});
}

Status RunningTime::Flush(env::Cancelled cancelled) {
  return TickAfter(std::chrono::seconds(1), std::move(cancelled));
}

Status RunningTime::TickAfter(microseconds pending, env::Cancelled cancelled) {
  const txn::Snapshot local = QUORATE_TRY(deps_.meta.LocalSnapshot());
  if (QUORATE_TRY(Estimate(local)) - QUORATE_TRY(ReadRunningTime(local)) < pending ||
      !deps_.meta.status().leading) {
    return Ok();
  }
  // The barrier of the transaction shows a leader that was suspended whether it still leads.
  const auto stage = [this](txn::Transaction& transaction) -> Status {
    const microseconds now = QUORATE_TRY(Estimate(transaction.snapshot()));
    if (!deps_.meta.status().leading) {
      return transaction.Abort();
    }
    std::string value;
    AppendBigEndian64(value, static_cast<std::uint64_t>(now.count()));
    return transaction.StageKey(kRunningTimeKey, std::nullopt, std::move(value));
  };
  Status stored =
      txn::StatusOf(txn::RunTransaction(deps_.meta, {.cancelled = std::move(cancelled)}, stage));
  if (!stored) {  // Stamp() on other nodes relies on a leader that holds back no more than a tick.
    const MutexLock lock(mutex_);
    anchor_.reset();
  }
  return stored;
}

}  // namespace quorate::cluster
