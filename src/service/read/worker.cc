#include "service/read/worker.h"

#include <algorithm>
#include <chrono>

#include "base/catch_exceptions.h"
#include "service/channel.h"
#include "service/read/query_charges.h"
#include "service/read_repository.h"
#include "service/stale_read.h"

namespace quorate::service {

Worker::~Worker() {
  if (charges_ != nullptr) {
    charges_->Clear();
  }
}

Status Worker::RunRestartable(const std::function<Status()>& query,
                              const std::function<bool()>& may_restart) {
  constexpr int kRestartsMax = 32;  // So that a stream of other requests cannot starve it.
  for (int restarts = 0;; ++restarts) {
    may_restart_ = restarts < kRestartsMax ? &may_restart : nullptr;
    Status done = CatchExceptions(query);
    may_restart_ = nullptr;
    if (charges_ != nullptr) {
      charges_->ReturnSpare();
    }
    if (restart_bytes_ == 0 || !may_restart()) {
      return done;
    }
    QUORATE_TRY(PrepareRestart());
  }
}

// Waits, without holding memory, for all that the last attempt needed. So the next one gets further.
Status Worker::PrepareRestart() {
  if (charges_ != nullptr) {
    charges_->Clear();
  }
  charges_ = std::make_shared<QueryCharges>();
  const std::uint64_t bytes_max = services_.admission.query_bytes_max();
  const std::uint64_t needed = std::min(std::exchange(restart_bytes_, 0), bytes_max);
  // Doubling saves restarts. It ends at an amount that downloads always leave free.
  const std::uint64_t bytes = std::max(needed, std::min(2 * needed, bytes_max / 3));
  Admission::Grant grant =
      QUORATE_TRY(Acquire(WorkClass::kQueryMemory, {.amount = bytes, .has_restarted = true}));
  charges_->Prepay(std::move(grant), bytes);
  return Ok();
}

Result<Admission::Grant> Worker::Acquire(WorkClass work, Demand demand) {
  const bool is_charge = work == WorkClass::kQueryMemory;
  if (is_download_ && (is_charge || work == WorkClass::kQueryProcess)) {
    work = is_charge ? WorkClass::kDownloadMemory : WorkClass::kDownloadProcess;
  }
  if (is_download_ || work == WorkClass::kDownloadProcess) {
    ReturnPlace();
  }
  demand.cancelled = cancelled_;
  demand.may_restart = may_restart_ != nullptr && (*may_restart_)();
  auto grant = fiber_.Await<Result<Admission::Grant>>(
      [&] { return services_.admission.Acquire(work, client_, demand); });
  if (!grant && AsksForRestart(grant.error())) {
    const std::uint64_t held = charges_ == nullptr ? 0 : charges_->bytes() + charges_->spare();
    restart_bytes_ = held + (is_charge ? demand.amount : 1);
  }
  return grant;
}

void Worker::BeginDownload() {
  if (!std::exchange(is_download_, true) && charges_ != nullptr) {
    charges_->ReturnSpare();  // It is not of the downloads' share.
  }
}

Result<Admission::Grant> Worker::Admit(WorkClass work, std::uint64_t bytes) {
  if (charges_ != nullptr) {
    charges_->ReturnSpare();
  }
  return Acquire(work, {.amount = bytes});
}

Result<std::shared_ptr<const void>> Worker::Charge(std::uint64_t bytes) {
  if (charges_ == nullptr) {
    charges_ = std::make_shared<QueryCharges>();
  }
  QUORATE_TRY(services_.admission.CheckQueryFits(charges_->bytes(), bytes));
  const std::uint64_t prepaid = std::min(bytes, charges_->spare());
  std::optional<Admission::Grant> grant;
  if (prepaid < bytes) {
    grant.emplace(QUORATE_TRY(Acquire(WorkClass::kQueryMemory, {.amount = bytes - prepaid})));
  }
  return charges_->Add(bytes, prepaid, std::move(grant));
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
  const env::StageTimer timer(client_.times(), env::Stage::kReplication);
  return fiber_.Await<Result<txn::Snapshot>>(
      [&transactions] { return TakeSnapshot(transactions); });
}

Result<txn::Snapshot> Worker::SnapshotOf(cluster::Repository& repository) {
  if (!ReadsStale(repository)) {
    return CurrentSnapshot(repository.transactions());
  }
  const env::StageTimer timer(client_.times(), env::Stage::kReplication);
  return fiber_.Await<Result<txn::Snapshot>>([&repository] { return TakeSnapshot(repository); });
}

}  // namespace quorate::service
