// What TransactionManager answers to readers.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <string>
#include <utility>

#include "base/fault_point.h"
#include "base/injected_bug.h"
#include "txn/internal/apply/applied_position.h"
#include "txn/internal/apply/apply_queue.h"
#include "txn/internal/apply/shared_status.h"
#include "txn/internal/commit_router.h"
#include "txn/internal/large_work.h"
#include "txn/internal/older_ids.h"
#include "txn/internal/sequencer.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {
namespace {

constexpr std::chrono::seconds kReadTimeout(10);
// An entry arrives after its pack, which may be large.
constexpr std::chrono::seconds kMissingEntriesTimeout(60);

// The time by which waiting readers are judged. A test can skip the timeouts above.
std::chrono::nanoseconds TimeForReaders(const TransactionManagerDeps& deps) {
  const Status waits =
      QUORATE_FAULT_STATUS(fmt::format("txn.reader_waits:{}", PartitionOf(deps.storage_id).value));
  return deps.clock.Monotonic() + std::chrono::hours(waits ? 0 : 1);
}

// What the state says of an id; failing that, what is known besides.
Result<TransactionOutcome> OutcomeIn(const TransactionManager& manager, const Snapshot& snapshot,
                                     std::string_view id, bool in_flight,
                                     std::optional<AbortedTransaction> aborted) {
  TransactionOutcome outcome{.known_from = snapshot.TransactionsKnownFrom()};
  outcome.committed = QUORATE_TRY(manager.FindNamed(snapshot, id));
  if (outcome.committed) {
    outcome.state = TransactionOutcome::State::kCommitted;
  } else if (in_flight) {
    outcome.state = TransactionOutcome::State::kInFlight;
  } else if (aborted) {
    outcome.state = TransactionOutcome::State::kAborted;
    outcome.aborted = std::move(aborted);
  } else if (outcome.known_from > kBootstrapPosition.lsn.Next()) {
    outcome.state = TransactionOutcome::State::kTooOld;
  }
  return outcome;
}
}  // namespace

Result<std::optional<CommittedTransaction>> TransactionManager::FindNamed(
    const Snapshot& snapshot, std::string_view id) const {
  Result<std::optional<CommittedTransaction>> recent = snapshot.FindTransaction(id);
  return !recent || *recent ? recent : older_ids_->Find(snapshot, id);
}

void TransactionManager::FindOutcome(std::string id, Callback<Result<TransactionOutcome>> done) {
  deps_.strand.Post(
      [self = shared_from_this(), id = std::move(id), done = std::move(done)]() mutable {
        if (id.size() != kTransactionIdBytes) {
          std::move(done)(WrongIdSize());
          return;
        }
        self->ReadSnapshot(
            [self, id = std::move(id), done = std::move(done)](Result<Snapshot> snapshot) mutable {
              if (!snapshot) {
                std::move(done)(std::move(snapshot).error());
                return;
              }
              self->sequencer_->WhenSettled(
                  [manager = self.get(), id = std::move(id), done = std::move(done)]() mutable {
                    manager->FindSettled(std::move(id), std::move(done));
                  });
            });
      });
}

// What is applied and whether some attempt at it may still be committed is found out in one task:
// with one in between, it could be missed by both. The strand does not wait for the disk.
void TransactionManager::FindSettled(std::string id, Callback<Result<TransactionOutcome>> done) {
  Result<Snapshot> snapshot = LocalSnapshot();
  if (!snapshot) {
    std::move(done)(std::move(snapshot).error());
    return;
  }
  const bool in_flight = sequencer_->MayStillCommit(id) || (router_ != nullptr && router_->Has(id));
  std::optional<AbortedTransaction> aborted;
  if (const auto* found = sequencer_->FindAbort(id); found != nullptr && !in_flight) {
    aborted = *found;
  }
  deps_.storage.Post([self = shared_from_this(), id = std::move(id), in_flight,
                      snapshot = *std::move(snapshot), aborted = std::move(aborted),
                      done = std::move(done)]() mutable {
    std::move(done)(OutcomeIn(*self, snapshot, id, in_flight, std::move(aborted)));
  });
}

void TransactionManager::ReadSnapshot(ReadDone done) {
  QUORATE_FAULT(fmt::format("txn.before_barrier:{}", PartitionOf(deps_.storage_id).value));
  deps_.strand.Post([self = shared_from_this(), done = std::move(done)]() mutable {
    if (Status serving = self->status_->Serving(); !serving) {
      std::move(done)(std::move(serving).error());
      return;
    }
    self->deps_.log.ReadBarrier([self, done = std::move(done)](Result<Lsn> barrier) mutable {
      self->OnBarrier(std::move(barrier), std::move(done));
    });
  });
}

void TransactionManager::ReadKnown(ReadDone done, Position committed) {
  deps_.strand.Post([self = shared_from_this(), committed, done = std::move(done)]() mutable {
    if (Status serving = self->status_->Serving(); !serving) {
      std::move(done)(std::move(serving).error());
      return;
    }
    const Position answered = self->router_ != nullptr ? self->router_->newest() : Position();
    if (const auto known =
            self->deps_.log.DeliverKnown(committed.lsn > answered.lsn ? committed : answered)) {
      self->OnBarrier(*known, std::move(done));
    } else {
      self->ReadSnapshot(std::move(done));
    }
  });
}

void TransactionManager::ReadStale(ReadDone done) {
  deps_.strand.Post([self = shared_from_this(), done = std::move(done)]() mutable {
    if (Status serving = self->status_->Serving(); !serving) {
      std::move(done)(std::move(serving).error());
      return;
    }
    const Position answered = self->router_ != nullptr ? self->router_->newest() : Position();
    std::optional<Lsn> known = self->deps_.log.DeliverKnown(answered);
    known = known ? known : self->deps_.log.DeliverKnown(Position());
    self->OnBarrier(known.value_or(Lsn{}), std::move(done));
  });
}

void TransactionManager::OnBarrier(Result<Lsn> barrier, ReadDone done) {
  deps_.strand.AssertCurrent();
  if (!barrier) {
    std::move(done)(std::move(barrier).error());
    return;
  }
  if (Status serving = status_->Serving(); !serving) {
    std::move(done)(std::move(serving).error());
    return;
  }
  if (applied_->lsn() >= *barrier || QUORATE_INJECTED(options_.testing, read_before_apply)) {
    std::move(done)(Snapshot::Take(deps_.storage_id, deps_.store, *applied_));
    return;
  }
  if (readers_.size() >= options_.reads_waiting_max) {
    std::move(done)(Error(Code::kResourceExhausted, "too many reads wait"));
    return;
  }
  readers_.emplace(*barrier, Reader{.done = std::move(done), .since = deps_.clock.Monotonic()});
  RefuseOverdueReaders();
}

// A disk that is full or does not answer may hold up apply for hours. Readers wait for it no longer
// than kReadTimeout, and the time that the entries at work may take by their size. Later ones are
// refused at once, until apply continues. No timer is needed: another read, or the node's next round
// of maintenance, looks after those that wait.
void TransactionManager::RefuseOverdueReaders() {
  deps_.strand.AssertCurrent();
  const std::chrono::nanoseconds stands =
      TimeForReaders(deps_) - std::max(apply_moved_at_, apply_->advanced_at());
  const std::chrono::seconds work = TimeForBytes(apply_->applying_bytes() + large_->bytes());
  if (apply_->idle()) {
    RefuseReadersOfMissingEntries();
    return;
  }
  if (readers_.empty() || stands < pace().Extend(kReadTimeout) + work) {
    return;
  }
  const std::string why = apply_->stalled() ? "the disk is full" : "the disk does not answer";
  if (!std::exchange(refusing_reads_, true)) {
    deps_.logger.Warn("reads are refused: committed entries cannot be applied",
                      {{"partition", PartitionOf(deps_.storage_id).value},
                       {"applied", applied_->lsn().value},
                       {"reason", why}});
  }
  FailReaders(Error(Code::kUnavailable, "the newest changes cannot be read yet: " + why));
}

// The leader has said how far the log is, but the entries do not arrive: the node was cut off since, or waits for a pack.
// Readers that need earlier entries have waited longer.
void TransactionManager::RefuseReadersOfMissingEntries() {
  deps_.strand.AssertCurrent();
  const auto is_overdue = [this](Lsn needed, std::chrono::nanoseconds since) {
    const std::chrono::nanoseconds waited =
        TimeForReaders(deps_) - since - TimeForBytes(large_->bytes());
    if (waited < pace().Extend(kReadTimeout)) {
      return false;
    }
    const log::LogStatus log = deps_.log.status();
    const bool waits_for_disk = log.durable < needed && needed <= log.last;
    return waits_for_disk || waited >= pace().Extend(kMissingEntriesTimeout);
  };
  while (!readers_.empty() && is_overdue(readers_.begin()->first, readers_.begin()->second.since)) {
    Reader reader = std::move(readers_.extract(readers_.begin()).mapped());
    std::move(reader.done)(
        Error(Code::kUnavailable, "the newest changes have not reached this node"));
  }
}

void TransactionManager::ExpectNoEntries() {
  deps_.strand.Post([self = shared_from_this()] {
    self->deps_.strand.AssertCurrent();
    auto& readers = self->readers_;
    while (!readers.empty() && readers.rbegin()->first > self->deps_.log.status().committed) {
      Reader reader = std::move(readers.extract(std::prev(readers.end())).mapped());
      std::move(reader.done)(
          Error(Code::kUnavailable, "the replica on this node is behind; try again"));
    }
  });
}

void TransactionManager::WakeReaders() {
  deps_.strand.AssertCurrent();
  while (!readers_.empty() && readers_.begin()->first <= applied_->lsn()) {
    ReadDone done = std::move(readers_.begin()->second.done);
    readers_.erase(readers_.begin());
    std::move(done)(Snapshot::Take(deps_.storage_id, deps_.store, *applied_));
  }
}

void TransactionManager::FailReaders(const Error& reason) {
  deps_.strand.AssertCurrent();
  for (auto& [lsn, reader] : std::exchange(readers_, {})) {
    std::move(reader.done)(reason);
  }
}

Result<Snapshot> TransactionManager::LocalSnapshot() const {
  QUORATE_TRY(status_->Serving());
  return Snapshot::Take(deps_.storage_id, deps_.store, *applied_);
}

// The log first: what was acknowledged before it said yes is in status_ by now.
std::optional<Lsn> TransactionManager::CurrentLsn() const {
  return deps_.log.CommitsAlone() || QUORATE_INJECTED(options_.testing, read_locally)
             ? status_->Current()
             : std::nullopt;
}

std::uint64_t TransactionManager::WatchApplied(Lsn beyond, Callback<> done) {
  return applied_->WaitFor(beyond, std::move(done));
}

void TransactionManager::EndWatch(std::uint64_t ticket) {
  applied_->EndWait(ticket);
}

Result<std::uint64_t> TransactionManager::UsedBytes() const {
  const Snapshot snapshot = QUORATE_TRY(LocalSnapshot());
  const std::optional<std::uint64_t> counted = QUORATE_TRY(ReadUsage(snapshot));
  if (counted || deps_.usage == nullptr) {
    return counted.value_or(0);
  }
  return deps_.usage->MeasureBytes(snapshot);
}

Result<Usage> TransactionManager::FindUsage() const {
  Usage usage;
  if (deps_.usage != nullptr) {
    usage.limits = deps_.usage->FindByteLimits();
  }
  if (!usage.limits.empty()) {
    usage.bytes = QUORATE_TRY(UsedBytes());
  }
  return usage;
}

}  // namespace quorate::txn
