#include "service/read/worker.h"

#include <chrono>
#include <map>

#include "base/mutex.h"
#include "service/channel.h"
#include "service/read_repository.h"
#include "service/stale_read.h"

namespace quorate::service {

// A grant refers to the client. So it ends with the request, even if a cache has kept the charged object.
class Worker::Charges {
 public:
  std::uint64_t Add(Admission::Grant grant) {
    const MutexLock lock(mutex_);
    return grants_.emplace(next_++, std::move(grant)).first->first;
  }
  void Remove(std::uint64_t number) {
    const MutexLock lock(mutex_);
    grants_.erase(number);
  }
  void Clear() {
    const MutexLock lock(mutex_);
    grants_.clear();
  }

 private:
  Mutex mutex_;
  std::map<std::uint64_t, Admission::Grant> grants_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t next_ QUORATE_GUARDED_BY(mutex_) = 0;
};

Worker::~Worker() {
  if (charges_ != nullptr) {
    charges_->Clear();
  }
}

Result<Admission::Grant> Worker::Admit(WorkClass work, std::uint64_t bytes) {
  if (work == WorkClass::kDownloadProcess) {
    ReturnPlace();
  }
  return fiber_.Await<Result<Admission::Grant>>(
      [&] { return services_.admission.Admit(work, client_, cancelled_, bytes); });
}

Result<std::shared_ptr<const void>> Worker::Charge(std::uint64_t bytes) {
  if (charges_ == nullptr) {
    charges_ = std::make_shared<Charges>();
  }
  const std::uint64_t number = charges_->Add(QUORATE_TRY(Admit(WorkClass::kQueryMemory, bytes)));
  return std::shared_ptr<const void>(
      static_cast<const void*>(charges_.get()),
      [charges = charges_, number](const void*) { charges->Remove(number); });
}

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

Result<txn::Snapshot> Worker::SnapshotOf(cluster::Repository& repository) {
  if (!ReadsStale(repository)) {
    return CurrentSnapshot(repository.transactions());
  }
  return fiber_.Await<Result<txn::Snapshot>>([&repository] { return TakeSnapshot(repository); });
}

}  // namespace quorate::service
