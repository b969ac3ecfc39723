#include "txn/transaction_manager.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/fault_point.h"
#include "base/injected_bug.h"
#include "txn/internal/apply/applied_position.h"
#include "txn/internal/apply/apply_queue.h"
#include "txn/internal/apply/consumer_gauges.h"
#include "txn/internal/apply/log_tail.h"
#include "txn/internal/apply/recovery.h"
#include "txn/internal/apply/shared_status.h"
#include "txn/internal/commit_router.h"
#include "txn/internal/large_work.h"
#include "txn/internal/older_ids.h"
#include "txn/internal/sequencer.h"
#include "txn/internal/verification/commit_interest.h"

namespace quorate::txn {
namespace {

constexpr std::chrono::seconds kDrainMax(5);

}  // namespace

std::shared_ptr<TransactionManager> TransactionManager::Create(TransactionManagerDeps deps,
                                                               TransactionManagerOptions options) {
  return std::shared_ptr<TransactionManager>(
      new TransactionManager(std::move(deps), std::move(options)));
}

TransactionManager::TransactionManager(TransactionManagerDeps deps,
                                       TransactionManagerOptions options)
    : deps_(std::move(deps)),
      options_(std::move(options)),
      applied_(std::make_shared<internal::AppliedPosition>()),
      status_(std::make_shared<internal::SharedStatus>(applied_)),
      apply_seconds_(deps_.metrics.GetHistogram("quorate_transaction_apply_seconds",
                                                "From the commit of an entry to its application.",
                                                {}, env::LatencyBounds())),
      consumers_(
          std::make_unique<internal::ConsumerGauges>(PartitionOf(deps_.storage_id), deps_.metrics)),
      log_tail_(std::make_unique<internal::LogTail>(deps_.storage_id, deps_.log_store,
                                                    options_.log_bytes_kept)),
      large_(std::make_unique<internal::LargeWork>(
          deps_.strand, deps_.storage, options_.small_bytes_max,
          [this]() -> env::Task {
            return [self = shared_from_this()] { self->OnLargeWorkEnded(); };
          })),
      older_ids_(std::make_unique<internal::OlderIds>()) {
}

TransactionManager::~TransactionManager() = default;

Error TransactionManager::WrongIdSize() {
  return Error(Code::kInvalidArgument,
               fmt::format("a transaction's id has {} bytes", kTransactionIdBytes));
}

Status TransactionManager::Open() {
  QUORATE_CHECK(sequencer_ == nullptr);
  Result<internal::Recovered> recovered = internal::Recover(deps_, options_.window);
  if (!recovered) {
    status_->SetFenced(recovered.error());
    return std::move(recovered).error();
  }
  if (QUORATE_INJECTED(options_.testing, apply_last_twice)) {
    StepBack(*recovered);
  }
  const Position applied = recovered->applied;
  applied_->Reset(applied);
  status_->SetObjectsDurable(recovered->objects_durable);
  sequencer_ = std::make_unique<internal::Sequencer>(
      deps_, options_, *status_, *applied_, std::move(recovered->window), recovered->history_hash,
      *large_, std::bind_front(&TransactionManager::Deliver, this));
  apply_ = std::make_shared<internal::ApplyQueue>(
      deps_.strand, deps_.storage, deps_.clock,
      std::make_shared<internal::Applier>(deps_.storage_id, deps_.store, deps_.states, deps_.packs,
                                          applied_, options_.testing, deps_.on_keys),
      applied_, [weak = weak_from_this()](const internal::ApplyBatch& batch) {
        if (const std::shared_ptr<TransactionManager> self = weak.lock()) {
          self->OnBatch(batch);
        }
      });
  if (deps_.peers != nullptr) {
    router_ = MakeRouter();
  }
  status_->SetOpen();
  deps_.strand.Post([self = shared_from_this(), stored = std::move(recovered->log), applied] {
    self->StartLog(stored, applied);
  });
  return Ok();
}

void TransactionManager::StartLog(const log::StoredLog& stored, Position applied) {
  deps_.strand.AssertCurrent();
  if (!stop_done_.empty() || log_stopped_) {
    return;
  }
  log_started_ = true;
  if (const Status started = deps_.log.Start(*this, stored, applied); !started) {
    log_started_ = false;  // So there is nothing to stop.
    Fence(started.error());
    return;
  }
  PublishMembers();
}

void TransactionManager::PublishMembers() {
  log::LogStatus now = deps_.log.status();
  const MutexLock lock(members_mutex_);
  members_ = {
      .leader = now.leader, .voters = std::move(now.voters), .learners = std::move(now.learners)};
}

TransactionManager::Members TransactionManager::members() const {
  const MutexLock lock(members_mutex_);
  return members_;
}

Result<Transaction> TransactionManager::Begin(TransactionOptions options) {
  QUORATE_TRY(status_->Serving());
  internal::SharedStatus::Pin pin = internal::SharedStatus::MakePin(status_);
  Snapshot snapshot = QUORATE_TRY(Snapshot::Take(deps_.storage_id, deps_.store, *applied_));
  TransactionId id{.bytes = options.id};
  if (id.bytes.empty()) {
    id = NewTransactionId();
  } else if (id.bytes.size() != kTransactionIdBytes) {
    return WrongIdSize();
  } else if (const auto found = QUORATE_TRY(snapshot.FindTransaction(id.bytes))) {
    return internal::AlreadyCommitted(id, found->lsn);
  }
  auto state = std::make_unique<Transaction::State>(std::move(options), std::move(id),
                                                    std::move(snapshot), std::move(pin));
  state->usage_source = deps_.usage;
  state->epoch = options_.epoch ? options_.epoch() : 0;
  return Transaction(std::move(state));
}

TransactionManager::PendingCommit TransactionManager::Commit(Transaction&& transaction,
                                                             CommitDone done) {
  QUORATE_FAULT(fmt::format("txn.before_commit:{}", PartitionOf(deps_.storage_id).value));
  // Made first: when Post() returns, `done` may have run and released this manager.
  PendingCommit pending(weak_from_this(), std::make_shared<internal::CommitInterest>());
  deps_.strand.Post([self = shared_from_this(), staged = transaction.TakeState(),
                     interest = pending.interest_, done = std::move(done)]() mutable {
    if (!staged) {
      std::move(done)(std::move(staged).error());
      return;
    }
    if (self->sequencer_ == nullptr) {
      std::move(done)(Error(Code::kUnavailable, "not open yet"));
    } else if (self->router_ == nullptr || self->deps_.log.CommitsAlone() ||
               !(*staged)->objects.empty()) {
      self->SubmitHere(*std::move(staged), std::move(interest), std::move(done));
    } else {
      self->router_->Add(*std::move(staged), std::move(interest), std::move(done));
    }
  });
  return pending;
}

void TransactionManager::SubmitHere(std::unique_ptr<Transaction::State> transaction,
                                    std::shared_ptr<internal::CommitInterest> interest,
                                    CommitDone done) {
  deps_.strand.AssertCurrent();
  // A full disk refuses what is new; that it has space again shows when something is tried.
  if (apply_->stalled() && !transaction->only_reads()) {
    apply_->Retry();
    sequencer_->Refuse(std::move(transaction), std::move(done),
                       Error(Code::kResourceExhausted, "the disk is full"));
    return;
  }
  sequencer_->Submit(std::move(transaction), std::move(interest), std::move(done));
}

void TransactionManager::PendingCommit::Cancel() {
  if (const std::shared_ptr<TransactionManager> manager = manager_.lock()) {
    manager->Withdraw(interest_, false);
  }
}

void TransactionManager::PendingCommit::GiveUp() {
  if (const std::shared_ptr<TransactionManager> manager = manager_.lock()) {
    manager->Withdraw(interest_, true);
  }
}

void TransactionManager::Withdraw(std::shared_ptr<internal::CommitInterest> interest,
                                  bool give_up) {
  // Read by a Commit() that is still on its way to the strand.
  interest->cancelled.store(true, std::memory_order_relaxed);
  deps_.strand.Post([self = shared_from_this(), interest = std::move(interest), give_up] {
    if (self->sequencer_ != nullptr) {
      self->sequencer_->Withdraw(*interest, give_up);
      if (self->router_ != nullptr) {
        self->router_->Withdraw(*interest, give_up);
      }
      self->StopLogWhenDrained();
      self->FinishStop();
    }
  });
}

void TransactionManager::WaitWritable(Callback<Status> done) {
  deps_.strand.Post([self = shared_from_this(), done = std::move(done)]() mutable {
    if (self->sequencer_ == nullptr) {
      std::move(done)(Error(Code::kUnavailable, "not open yet"));
      return;
    }
    self->sequencer_->WaitWritable(std::move(done));
    self->RefuseWaitersBehindAFullDisk();
  });
}

// The term fence passes when everything before it is applied, which may take hours now. The node
// opens the partition again when somebody asks for it, and that tries to apply.
void TransactionManager::RefuseWaitersBehindAFullDisk() {
  deps_.strand.AssertCurrent();
  if (apply_->stalled()) {
    sequencer_->RefuseWritableWaiters(Error(Code::kUnavailable, "the disk is full"));
  }
}

// A UUID of version 7 (RFC 9562, section 6.2, method 3): milliseconds, their fraction in ten bits, then random bits.
// The store keeps the ids of one time together, which costs a fraction of what scattered ones cost.
TransactionId TransactionManager::NewTransactionId() {
  const auto micros = static_cast<std::uint64_t>(deps_.clock.WallUnix().count());
  const std::uint64_t fraction = micros % 1000 * 1024 / 1000;
  const std::uint64_t random = deps_.random.Next();
  constexpr std::uint64_t kVersion = 7;
  TransactionId id;
  AppendBigEndian64(id.bytes,
                    (micros / 1000) << 16 | kVersion << 12 | fraction << 2 | (random & 0b11));
  constexpr std::uint64_t kVariant = 0b10;
  AppendBigEndian64(id.bytes, kVariant << 62 | deps_.random.Next() >> 2);
  return id;
}

void TransactionManager::NoteAbort(TransactionId id, Error reason) {
  deps_.strand.Post([self = shared_from_this(), id = std::move(id), reason = std::move(reason)] {
    if (self->sequencer_ != nullptr) {
      self->sequencer_->NoteAbort(id, reason);
    }
  });
}

void TransactionManager::OnCommitted(std::vector<consensus::Entry> entries) {
  deps_.strand.AssertCurrent();
  const auto self = shared_from_this();  // A callback may drop the manager.
  for (consensus::Entry& entry : entries) {
    if (status_->fenced()) {
      return;
    }
    sequencer_->Committed(std::move(entry));
  }
  StopLogWhenDrained();
}

void TransactionManager::Deliver(Result<internal::ApplyItem> item) {
  deps_.strand.AssertCurrent();
  if (!item) {
    Fence(item.error());
    return;
  }
  if (apply_->idle()) {
    apply_moved_at_ = deps_.clock.Monotonic();
  }
  apply_->Push(*std::move(item));
}

void TransactionManager::OnLargeWorkEnded() {
  deps_.strand.AssertCurrent();
  if (!apply_->stalled()) {
    apply_moved_at_ = deps_.clock.Monotonic();  // Apply has waited for the storage strand.
  }
  StopLogWhenDrained();
  FinishStop();
}

void TransactionManager::OnLeading(Term term, Lsn no_op) {
  deps_.strand.AssertCurrent();
  PublishMembers();
  if (status_->fenced()) {
    return;
  }
  deps_.logger.Info("leading", {{"partition", PartitionOf(deps_.storage_id).value},
                                {"term", term.value},
                                {"no_op", no_op.value}});
  sequencer_->Leading(no_op);
  if (router_ != nullptr) {
    router_->Leading();
  }
  leading_ = {.term = term, .no_op = no_op};
  LogReady();
}

void TransactionManager::LogReady() {
  deps_.strand.AssertCurrent();
  if (leading_ && !leading_->ready && applied_->lsn() >= leading_->no_op) {
    leading_->ready = true;
    deps_.logger.Info("partition ready", {{"partition", PartitionOf(deps_.storage_id).value},
                                          {"term", leading_->term.value},
                                          {"lsn", leading_->no_op.value}});
  }
}

void TransactionManager::OnFollowing(Term term, ReplicaId leader) {
  deps_.strand.AssertCurrent();
  const auto self = shared_from_this();
  const bool led = std::exchange(leading_, std::nullopt).has_value();
  deps_.logger.Info(led ? "partition follows" : "following",
                    {{"partition", PartitionOf(deps_.storage_id).value},
                     {"term", term.value},
                     {"leader", leader.value}});
  PublishMembers();
  sequencer_->Following(leader);
  if (router_ != nullptr) {
    router_->Following(leader, term);  // It takes what the sequencer has just given back.
  }
  StopLogWhenDrained();
}

void TransactionManager::OnFenced(const Error& reason) {
  deps_.strand.AssertCurrent();
  const auto self = shared_from_this();
  Fence(reason, "partition fenced");  // The replica has logged its own fence.
}

void TransactionManager::OnBatch(const internal::ApplyBatch& batch) {
  deps_.strand.AssertCurrent();
  if (!status_->fenced() && batch.applied.lsn > applied_->lsn()) {
    OnApplied(batch);
  }
  if (apply_->stalled()) {
    sequencer_->RefuseWaiting(Error(Code::kResourceExhausted, "the disk is full"));
    RefuseWaitersBehindAFullDisk();
    deps_.logger.Warn("cannot apply: the disk is full",
                      {{"partition", PartitionOf(deps_.storage_id).value},
                       {"applied", applied_->lsn().value},
                       {"error", batch.status.error().message()}});
  } else if (!batch.status) {
    Fence(batch.status.error());
  }
  StopLogWhenDrained();
  FinishStop();
}

void TransactionManager::OnApplied(const internal::ApplyBatch& batch) {
  deps_.strand.AssertCurrent();
  const Lsn lsn = batch.applied.lsn;
  applied_->Advance(lsn);
  apply_moved_at_ = deps_.clock.Monotonic();
  refusing_reads_ = false;
  const auto since = apply_moved_at_ - batch.committed_at;
  apply_seconds_.Observe(std::chrono::duration<double>(since).count());
  // The log before the sequencer: a new leader's log accepts transactions only when it knows that
  // the no-op is applied, and the sequencer may append those that waited for this.
  if (!log_stopping_) {
    deps_.log.Applied(lsn);
  }
  sequencer_->OnApplied();
  LogReady();
  WakeReaders();
}

void TransactionManager::GiveUp(std::string reason, Callback<> done) {
  deps_.strand.Post(
      [self = shared_from_this(), reason = std::move(reason), done = std::move(done)]() mutable {
        self->deps_.strand.AssertCurrent();
        self->Fence(Error(Code::kCorruption, std::move(reason)));
        std::move(done)();
      });
}

void TransactionManager::Fence(const Error& reason, std::string_view event) {
  deps_.strand.AssertCurrent();
  if (status_->fenced()) {
    return;
  }
  status_->SetFenced(reason);
  deps_.metrics
      .GetCounter("quorate_fences_total", "Replicas fenced since the start, for any reason.", {})
      .Add();
  applied_->EndAllWaits();
  deps_.logger.Fail(event, {{"partition", PartitionOf(deps_.storage_id).value},
                            {"applied", applied_->lsn().value},
                            {"reason", reason.ToString()}});
  apply_->Close();
  const Error refusal = status_->Serving().error();
  if (router_ != nullptr) {
    router_->Close(refusal);
  }
  sequencer_->Close(refusal);
  sequencer_->Abandon();
  FailReaders(refusal);
  if (log_started_ && !log_stopping_) {
    deps_.log.Resign();  // The group continues without us, if there are others.
  }
  StopLogWhenDrained();
}

TransactionManager::ManagerStatus TransactionManager::status() const {
  const internal::SharedStatus::Counts counts = status_->counts();
  return {.applied = applied_->lsn(),
          .objects_durable = status_->objects_durable(),
          .leading = counts.leading,
          .fenced = status_->fenced(),
          .damaged = status_->damaged(),
          .in_flight = counts.in_flight,
          .window_keys = counts.window_keys,
          .window_bytes = counts.window_bytes};
}

void TransactionManager::Stop(Callback<> done) {
  status_->SetStopped();
  applied_->EndAllWaits();
  consumers_->Close();
  deps_.strand.Post([self = shared_from_this(), done = std::move(done)]() mutable {
    self->deps_.strand.AssertCurrent();
    if (self->stop_done_.empty()) {
      self->drained_by_ = self->deps_.clock.Monotonic() + kDrainMax;
    }
    self->stop_done_.push_back(std::move(done));
    const Error closed =
        MakeLifeCycleError(LifeCycleError::Call::kCommit, LifeCycleError::Reason::kClosed);
    if (self->router_ != nullptr) {
      self->router_->Close(closed);
    }
    if (self->sequencer_ != nullptr) {
      self->sequencer_->Close(closed);
    }
    if (!self->log_started_) {
      self->log_stopped_ = true;  // Open() failed, was not called, or comes after us.
    }
    self->StopLogWhenDrained();
    self->FinishStop();
  });
}

// What is in flight ends: it is committed, or leadership goes.
void TransactionManager::StopLogWhenDrained() {
  deps_.strand.AssertCurrent();
  if (stop_done_.empty() || !log_started_ || log_stopping_) {
    return;
  }
  // Behind a full disk what is in flight may never be delivered, hence never end: it is unknown.
  // The same with followers that answer and store nothing: they keep this replica the leader.
  if (!sequencer_->drained() && !apply_->stalled() &&
      (deps_.log.CommitsAlone() || deps_.clock.Monotonic() < drained_by_)) {
    return;
  }
  log_stopping_ = true;
  deps_.log.Stop([self = shared_from_this()] {
    self->deps_.strand.AssertCurrent();
    self->log_stopped_ = true;
    self->sequencer_->Abandon();
    self->FinishStop();
  });
}

void TransactionManager::FinishStop() {
  deps_.strand.AssertCurrent();
  if (stop_done_.empty() || !log_stopped_ || (apply_ != nullptr && apply_->busy()) ||
      (router_ != nullptr && !router_->idle()) || large_->bytes() > 0) {
    return;
  }
  if (apply_ != nullptr) {
    apply_->Close();
  }
  if (router_ != nullptr) {
    router_->Disconnect();
  }
  FailReaders(Error(Code::kUnavailable, "the partition is closing"));
  for (Callback<>& done : std::exchange(stop_done_, {})) {
    std::move(done)();
  }
}

}  // namespace quorate::txn
