#include "log/local_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "consensus/conf_state.h"

namespace quorate::log {
namespace {

Status CheckAlone(StorageId storage_id, const StoredLog& stored) {
  const auto conf = QUORATE_TRY(consensus::ConfState::Decode(stored.conf_state));
  const auto other = [self = stored.identity.replica](ReplicaId id) { return id != self; };
  if (std::ranges::any_of(conf.voters, other) || std::ranges::any_of(conf.learners, other) ||
      std::ranges::any_of(conf.voters_outgoing, other)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("partition {} has other replicas, which need log.mode = \"raft\": {}",
                             PartitionOf(storage_id).value, conf.ToString()));
  }
  return Ok();
}

}  // namespace

LocalLog::LocalLog(StorageId storage_id, env::Strand& strand, LogStore& store,
                   LocalLogOptions options)
    : storage_id_(storage_id),
      strand_(strand),
      store_(store),
      options_(options),
      alive_(std::make_shared<const bool>(true)) {
}

LocalLog::~LocalLog() = default;

// Tasks that outlive this object, for example after a simulated crash, do nothing.
template <class Method>
Callback<> LocalLog::Bound(Method method) {
  return [this, method, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) {
      (this->*method)();
    }
  };
}

Status LocalLog::Start(StateMachine& machine, const StoredLog& stored, Position applied) {
  strand_.AssertCurrent();
  QUORATE_CHECK(state_ == State::kNew);
  QUORATE_TRY(CheckAlone(storage_id_, stored));
  QUORATE_TRY(store_.CheckContinues(storage_id_, stored, applied));

  machine_ = &machine;
  state_ = State::kRecovering;
  replica_ = stored.identity.replica;
  conf_state_ = stored.conf_state;
  conf_saved_ = stored.conf_state_lsn;
  term_ = stored.hard_state.term.Next();
  truncated_ = stored.truncated.lsn;
  last_ = durable_ = stored.last;
  no_op_ = last_.Next();
  delivered_ = applied_ = applied.lsn;
  Take("");
  return Ok();
}

Result<Position> LocalLog::Append(std::string data) {
  strand_.AssertCurrent();
  if (state_ == State::kStopping || state_ == State::kStopped) {
    return Error(Code::kUnavailable, "the log is stopping");
  }
  if (state_ == State::kFenced) {
    return Error(Code::kUnavailable, "the log is fenced");
  }
  if (resigned_) {
    return Error(Code::kUnavailable, "the state machine is fenced");
  }
  if (state_ != State::kLeading || applied_ < no_op_) {
    return Error(Code::kNotLeader, "the log is starting");
  }
  if (uncommitted_bytes_ > 0 && uncommitted_bytes_ + data.size() > options_.uncommitted_bytes_max) {
    return Error(Code::kResourceExhausted, fmt::format("more than {} bytes wait for the disk",
                                                       options_.uncommitted_bytes_max));
  }
  Take(std::move(data));
  return Position{.lsn = last_, .term = term_};
}

void LocalLog::Take(std::string data) {
  last_ = last_.Next();
  uncommitted_bytes_ += data.size();
  gathered_.push_back({.lsn = last_, .term = term_, .data = std::move(data)});
  PostFlush();
}

// Posting, rather than flushing at once, lets a burst of appends share a request.
void LocalLog::PostFlush() {
  if (!std::exchange(flush_posted_, true)) {
    strand_.Post(Bound(&LocalLog::Flush));
  }
}

void LocalLog::Flush() {
  strand_.AssertCurrent();
  flush_posted_ = false;
  if (gathered_.empty()) {
    return;  // Fenced and stopped meanwhile.
  }
  PersistRequest request{.storage_id = storage_id_, .entries = gathered_};
  if (gathered_.front().lsn == no_op_) {
    request.hard_state = {.term = term_, .vote = replica_, .commit = Lsn{no_op_.value - 1}};
  }
  in_flight_.push_back(std::exchange(gathered_, {}));
  store_.Persist(std::move(request), strand_, Bound(&LocalLog::OnPersisted));
}

void LocalLog::OnPersisted() {
  strand_.AssertCurrent();
  if (state_ == State::kFenced || state_ == State::kStopped) {
    return;
  }
  QUORATE_CHECK(!in_flight_.empty());
  durable_ = in_flight_.front().back().lsn;
  if (durable_ == no_op_) {
    OnNoOpPersisted();
    return;
  }
  Entries entries = std::move(in_flight_.front());
  in_flight_.pop_front();
  for (const consensus::Entry& entry : entries) {
    uncommitted_bytes_ -= entry.data.size();
  }
  Deliver(std::move(entries));
  FinishStopIfIdle();
}

void LocalLog::OnNoOpPersisted() {
  no_op_durable_ = true;
  if (state_ == State::kStopping) {
    in_flight_.clear();  // The next Start() delivers them.
    FinishStopIfIdle();
    return;
  }
  DeliverStored();
}

void LocalLog::PostDeliverStored() {
  strand_.Post(Bound(&LocalLog::DeliverStored));
}

// Delivers one piece of the entries that were stored at Start(). Applied() requests the next.
void LocalLog::DeliverStored() {
  strand_.AssertCurrent();
  if (state_ != State::kRecovering) {
    return;
  }
  if (delivered_.Next() == no_op_) {
    BeginToLead();
    return;
  }
  Result<Entries> entries =
      store_.Read(storage_id_, delivered_.Next(), no_op_, options_.delivery_bytes_max);
  if (!entries) {
    Fence(std::move(entries).error().Wrap("read stored entries"));
    return;
  }
  Deliver(*std::move(entries));
}

void LocalLog::BeginToLead() {
  state_ = State::kLeading;
  Entries no_op = std::move(in_flight_.front());
  in_flight_.pop_front();
  Deliver(std::move(no_op));
  if (state_ == State::kLeading) {  // Unless stopped by the state machine just now.
    led_ = true;
    alone_ = true;
    machine_->OnLeading(term_, no_op_);
  }
}

void LocalLog::Deliver(Entries entries) {
  delivered_ = entries.back().lsn;
  machine_->OnCommitted(std::move(entries));
}

void LocalLog::Applied(Lsn lsn) {
  strand_.AssertCurrent();
  QUORATE_CHECK(lsn >= applied_);
  QUORATE_CHECK(lsn <= delivered_);
  const bool moved = lsn > applied_;
  applied_ = lsn;
  if (moved && applied_ == delivered_ && state_ == State::kRecovering) {
    PostDeliverStored();
  }
}

void LocalLog::ReadBarrier(ReadDone done) {
  strand_.AssertCurrent();
  Result<Lsn> answer = delivered_;
  if (state_ != State::kLeading) {
    answer = Error(Code::kUnavailable, "the log is starting, stopping or fenced");
  }
  strand_.Post([done = std::move(done), answer = std::move(answer)]() mutable {
    std::move(done)(std::move(answer));
  });
}

std::optional<Lsn> LocalLog::DeliverKnown(Position /*answered*/) {
  strand_.AssertCurrent();
  return delivered_;
}

// A raft::Replica that opens this partition later starts from this record, and refuses a
// configuration that is older than the log.
void LocalLog::SaveConfState() {
  if (applied_ > conf_saved_) {
    store_.SaveConfState(storage_id_, {.term = term_, .vote = replica_, .commit = applied_},
                         conf_state_, applied_);
    conf_saved_ = applied_;
  }
}

void LocalLog::Compact(Lsn lsn) {
  strand_.AssertCurrent();
  if (state_ == State::kFenced || state_ == State::kStopped) {
    return;
  }
  SaveConfState();  // First, because a crash may keep only one of the two.
  lsn = std::min(lsn, applied_);
  if (lsn <= truncated_) {
    return;
  }
  const Result<Term> term = store_.TermAt(storage_id_, lsn);
  if (!term) {
    return;  // A damaged entry that is applied does no harm. The next call cuts at another entry.
  }
  truncated_ = lsn;
  store_.TruncatePrefix(storage_id_, {.lsn = lsn, .term = *term});
}

// There is no other replica that could lead.
void LocalLog::Resign() {
  strand_.AssertCurrent();
  resigned_ = true;
}

LogStatus LocalLog::status() const {
  strand_.AssertCurrent();
  LogStatus status;
  status.term = term_;
  status.leading = state_ == State::kLeading;
  status.leader = status.leading ? replica_ : ReplicaId{};
  status.voters = {replica_};
  status.first = truncated_.Next();
  status.last = last_;
  status.durable = durable_;
  status.committed = std::max(delivered_, no_op_durable_ ? durable_ : Lsn{});
  status.applied = applied_;
  return status;
}

void LocalLog::Fence(const Error& error) {
  state_ = State::kFenced;
  alone_ = false;
  led_ = false;  // No further call to the state machine.
  machine_->OnFenced(error);
}

// Appended entries are persisted and delivered before `done` is called.
void LocalLog::Stop(Callback<> done) {
  strand_.AssertCurrent();
  QUORATE_CHECK(state_ != State::kStopping);
  QUORATE_CHECK(state_ != State::kStopped);
  stopped_ = std::move(done);
  if (state_ == State::kFenced) {
    gathered_.clear();
    in_flight_.clear();
  } else {
    SaveConfState();
  }
  if (state_ == State::kRecovering && no_op_durable_) {
    in_flight_.clear();  // The next Start() delivers a new no-op.
  }
  state_ = State::kStopping;
  alone_ = false;
  FinishStopIfIdle();
}

void LocalLog::FinishStopIfIdle() {
  if (state_ != State::kStopping || !in_flight_.empty() || !gathered_.empty()) {
    return;
  }
  state_ = State::kStopped;
  if (led_) {
    machine_->OnFollowing(term_, ReplicaId{});
  }
  if (machine_ == nullptr) {
    strand_.Post(std::move(stopped_));
    return;
  }
  // Earlier unsynced requests have no completion. An empty request completes after them, so that
  // the partition is not opened again before they are written.
  store_.Persist({.storage_id = storage_id_, .must_sync = false}, strand_, std::move(stopped_));
}

}  // namespace quorate::log
