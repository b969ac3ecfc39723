#include "txn/internal/sequencer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/digest.h"
#include "base/fault_point.h"
#include "base/injected_bug.h"
#include "env/wall_clock.h"
#include "txn/entry_packs.h"
#include "txn/internal/formats/entry_codec.h"
#include "txn/internal/verification/window_keys.h"

namespace quorate::txn::internal {
namespace {

double Seconds(std::chrono::nanoseconds duration) {
  return std::chrono::duration<double>(duration).count();
}

Error Cancelled() {
  return MakeLifeCycleError(LifeCycleError::Call::kCommit, LifeCycleError::Reason::kCancelled);
}

bool HoldsTransaction(const consensus::Entry& entry) {
  return entry.type == consensus::EntryType::kNormal && !entry.data.empty();
}

}  // namespace

struct Sequencer::Instruments {
  explicit Instruments(env::Metrics& all)
      : verify_seconds(
            all.GetHistogram("quorate_transaction_verify_seconds",
                             "From the call of Commit() on the partition's strand to the append.",
                             {}, env::LatencyBounds())),
        window_keys(all.GetGauge("quorate_transaction_window_keys",
                                 "Versions held by the conflict windows.", {})),
        window_bytes(all.GetGauge("quorate_transaction_window_bytes",
                                  "Memory of the conflict windows.", {})) {}

  // The gauges are sums over all partitions.
  void SetWindow(std::size_t keys, std::size_t bytes) {
    const auto set = [](env::Gauge& gauge, std::size_t& before, std::size_t now) {
      if (now != before) {
        gauge.Add(static_cast<double>(now) - static_cast<double>(before));
        before = now;
      }
    };
    set(window_keys, keys_before, keys);
    set(window_bytes, bytes_before, bytes);
  }

  env::Histogram& verify_seconds;
  env::Gauge& window_keys;
  env::Gauge& window_bytes;
  std::size_t keys_before = 0;
  std::size_t bytes_before = 0;
};

Sequencer::Sequencer(const TransactionManagerDeps& deps, const TransactionManagerOptions& options,
                     SharedStatus& status, const AppliedPosition& applied,
                     std::unique_ptr<ConflictWindow> window, std::uint64_t history_hash,
                     LargeWork& large, Deliver deliver)
    : deps_(deps),
      options_(options),
      strand_(deps.strand),
      status_(status),
      applied_(applied),
      instruments_(std::make_unique<Instruments>(deps.metrics)),
      large_(large),
      deliver_(std::move(deliver)),
      window_(std::move(window), large, [this] { OnWindowIdle(); }),
      committed_(applied.lsn()),
      committed_hash_(history_hash),
      answers_(deps, options.aborts_kept_max),
      proposals_(deps, answers_, options.testing),
      unchanged_(deps.log, answers_.CountUnchanged()) {
}

Sequencer::~Sequencer() {
  instruments_->SetWindow(0, 0);
}

void Sequencer::Submit(StatePtr transaction, std::shared_ptr<CommitInterest> interest,
                       CommitDone done) {
  strand_.AssertCurrent();
  Waiting commit{.transaction = std::move(transaction),
                 .done = std::move(done),
                 .interest = std::move(interest),
                 .since = deps_.clock.Monotonic()};
  if (Status taken = CheckTaken(commit); !taken) {
    Refuse(std::move(commit.transaction), std::move(commit.done), std::move(taken).error());
  } else if (NeedsNoSpace(*commit.transaction)) {
    Process(std::move(commit));
  } else if (waiting_.size() >= options_.in_flight_max) {
    Refuse(
        std::move(commit.transaction), std::move(commit.done),
        Error(Code::kResourceExhausted,
              fmt::format("{} transactions with {} bytes are in flight, and {} wait for them",
                          proposals_.in_flight(), proposals_.in_flight_bytes(), waiting_.size())));
  } else {
    waiting_.push_back(std::move(commit));
    ProcessWaiting();
  }
  TrimWindow();
}

// It takes no entry: it only reads, or learns what becomes of an earlier attempt of the same id.
bool Sequencer::NeedsNoSpace(const Transaction::State& transaction) {
  return writable() && ((transaction.only_reads() && window_.idle()) ||
                        FindPending(transaction.id.bytes) != nullptr);
}

// Whether it may be looked at, now or behind the term fence.
Status Sequencer::CheckTaken(const Waiting& commit) const {
  if (commit.interest->cancelled.load(std::memory_order_relaxed)) {
    return Cancelled();
  }
  if (closed_) {
    return *closed_;
  }
  if (!no_op_) {
    return Error(Code::kNotLeader, leader_.value == 0
                                       ? "no leader is known"
                                       : fmt::format("replica {} leads", leader_.value));
  }
  return Ok();
}

void Sequencer::WaitWritable(Callback<Status> done) {
  strand_.AssertCurrent();
  if (closed_) {
    std::move(done)(*closed_);
  } else if (writable()) {
    std::move(done)(Ok());
  } else {
    writable_waiters_.push_back(std::move(done));
  }
}

void Sequencer::Refuse(StatePtr transaction, CommitDone done, Error reason) {
  strand_.AssertCurrent();
  DiscardPacksOf(*transaction);
  if (transaction->named_by_client() && !IsOutdated(reason)) {  // Its caller may begin again.
    answers_.NoteAbort(transaction->id, reason);
  }
  Destroy(std::move(transaction));
  TrimWindow();
  answers_.Answer(std::move(done), std::move(reason));
}

// And with it the pin: its snapshot may have been the oldest in use.
void Sequencer::Destroy(StatePtr transaction) {
  large_.Destroy(std::move(transaction), [this] { TrimWindow(); });
}

void Sequencer::Withdraw(const CommitInterest& interest, bool give_up) {
  strand_.AssertCurrent();
  const auto ours = [&interest](const auto& commit) { return commit.interest.get() == &interest; };
  if (const auto at = std::ranges::find_if(waiting_, ours); at != waiting_.end()) {
    Waiting commit = std::move(*at);
    waiting_.erase(at);
    Refuse(std::move(commit.transaction), std::move(commit.done), Cancelled());
    return;
  }
  if (std::optional<CommitDone> done = unchanged_.Withdraw(interest)) {
    answers_.Answer(*std::move(done), Cancelled());  // It has no entry, so nothing was done.
    return;
  }
  proposals_.Withdraw(interest, give_up);
}

void Sequencer::DiscardPacksOf(Transaction::State& transaction) {
  LocalPacks packs;
  for (StagedPack& staged : transaction.packs) {
    packs.push_back(staged.pack.Take());
  }
  answers_.Discard(std::move(packs));
}

void Sequencer::Discard(LocalPacks packs) {
  strand_.AssertCurrent();
  answers_.Discard(std::move(packs));
}

void Sequencer::NoteAbort(const TransactionId& id, const Error& reason) {
  strand_.AssertCurrent();
  answers_.NoteAbort(id, reason);
}

const AbortedTransaction* Sequencer::FindAbort(std::string_view id) const {
  strand_.AssertCurrent();
  return answers_.FindAbort(id);
}

void Sequencer::WhenSettled(Callback<> done) {
  strand_.AssertCurrent();
  if (window_.idle()) {
    std::move(done)();
  } else {
    settle_waiters_.push_back(std::move(done));
  }
}

void Sequencer::OnWindowIdle() {
  strand_.AssertCurrent();
  for (Callback<>& done : std::exchange(settle_waiters_, {})) {
    WhenSettled(std::move(done));
  }
  Trim();  // First, or a series of large transactions would leave no turn for it.
  ProcessWaiting();
  TrimWindow();
}

// The window has whatever is not applied, also what was committed by now.
bool Sequencer::MayStillCommit(std::string_view id) const {
  strand_.AssertCurrent();
  const std::optional<Lsn> used = window_->FindTransaction(id);
  return (used && *used > applied_.lsn()) || proposals_.IsUnknown(id) ||
         std::ranges::any_of(waiting_,
                             [id](const Waiting& w) { return w.transaction->id.bytes == id; });
}

// Where an entry is that a transaction of this id made, if the window has it.
std::optional<Lsn> Sequencer::FindUse(std::string_view id) const {
  return QUORATE_INJECTED(options_.testing, forget_transaction_ids) ? std::nullopt
                                                                    : window_->FindTransaction(id);
}

Proposals::Proposal* Sequencer::FindPending(std::string_view id) {
  if (!window_.idle()) {
    return proposals_.Find(id);
  }
  const std::optional<Lsn> used = FindUse(id);
  if (!used || *used <= committed_) {
    return nullptr;
  }
  Proposals::Proposal& proposal = proposals_.At(*used);
  QUORATE_CHECK(proposal.id.bytes == id);
  return &proposal;
}

// A client that tries again while its first attempt is in flight learns what becomes of that one.
void Sequencer::Join(Proposals::Proposal& first, Waiting repeat) {
  if (first.repeats.size() >= options_.in_flight_max) {
    Refuse(std::move(repeat.transaction), std::move(repeat.done),
           Error(Code::kResourceExhausted, "too many requests wait for the same transaction"));
    return;
  }
  DiscardPacksOf(*repeat.transaction);
  Destroy(std::move(repeat.transaction));
  first.repeats.push_back({.done = std::move(repeat.done), .interest = std::move(repeat.interest)});
}

// They came while the first attempt was verified. If they stayed, a loss of leadership would tell them that nothing was done.
void Sequencer::JoinWaitingRepeats(const TransactionId& id) {
  const auto repeats = [&id](const Waiting& commit) { return commit.transaction->id == id; };
  while (Proposals::Proposal* first = proposals_.Find(id.bytes)) {
    const auto at = std::ranges::find_if(waiting_, repeats);
    if (at == waiting_.end()) {
      return;
    }
    Waiting repeat = std::move(*at);
    waiting_.erase(at);
    Join(*first, std::move(repeat));
  }
}

bool Sequencer::writable() const {
  return no_op_ &&
         (applied_.lsn() >= *no_op_ || QUORATE_INJECTED(options_.testing, forget_term_fence));
}

Status Sequencer::CheckAdmission(const Transaction::State& transaction) const {
  if (transaction.only_reads()) {
    return Ok();  // It takes no entry, and its snapshot is not compared with anything.
  }
  if (transaction.snapshot.lsn() < window_->floor()) {
    return SnapshotTooOldError(transaction.snapshot.lsn(), window_->floor());
  }
  if (const auto used = FindUse(transaction.id.bytes)) {
    return AlreadyCommitted(transaction.id, *used);
  }
  return Ok();
}

void Sequencer::Process(Waiting commit) {
  const Transaction::State& transaction = *commit.transaction;
  // A retry must not be compared with its own first attempt, which would look like a conflict.
  if (Proposals::Proposal* first = FindPending(transaction.id.bytes); first != nullptr) {
    Join(*first, std::move(commit));
    return;
  }
  if (QUORATE_INJECTED(options_.testing, forgets_checks())) {
    ForgetChecks(*commit.transaction);
  }
  if (Status admitted = CheckAdmission(transaction); !admitted) {
    Refuse(std::move(commit.transaction), std::move(commit.done), std::move(admitted).error());
    return;
  }
  if (transaction.only_reads()) {
    FinishUnchanged(std::move(commit), {});
    return;
  }
  // The window has every write after the snapshot, also of entries that are still in flight.
  verifying_ = Ok();
  window_.Run(
      EstimateBytes(transaction),
      [&transaction, record = BeginRecord(transaction),
       bytes_max = options_.entry_bytes_max](const ConflictWindow& window) mutable {
        return PrepareEntry(transaction, window, std::move(record), bytes_max);
      },
      [this, commit = std::move(commit)](Result<PreparedEntry> entry) mutable {
        OnPrepared(std::move(commit), std::move(entry));
      });
}

void Sequencer::OnPrepared(Waiting commit, Result<PreparedEntry> entry) {
  strand_.AssertCurrent();
  const bool took_long = !window_.idle();
  Status valid = *std::exchange(verifying_, std::nullopt);
  if (valid && took_long) {
    valid = CheckTaken(commit);
  }
  if (!valid || !entry) {
    Refuse(std::move(commit.transaction), std::move(commit.done),
           valid ? entry.error() : valid.error());
  } else if (entry->data.empty()) {
    FinishUnchanged(std::move(commit), *std::move(entry));
  } else if (took_long) {
    const TransactionId id = commit.transaction->id;
    Append(std::move(commit), *std::move(entry));
    JoinWaitingRepeats(id);
  } else {
    Append(std::move(commit), *std::move(entry));
  }
}

// The verdict is void, even if this replica leads again by then: the log may have other entries.
void Sequencer::RefuseVerifying(const Error& reason) {
  if (verifying_) {
    verifying_ = Status(reason);
  }
}

// The transaction takes no entry, but its answer promises the same as that of others: what it was
// verified against must be committed, and this replica must still lead then.
void Sequencer::FinishUnchanged(Waiting commit, PreparedEntry entry) {
  DiscardPacksOf(*commit.transaction);
  Destroy(std::move(commit.transaction));
  const Lsn after = proposals_.last_pending().value_or(committed_);
  if (QUORATE_INJECTED(options_.testing, answer_unchanged) && after == committed_) {
    answers_.Answer(std::move(commit.done),
                    CommitOutcome{.lsn = Lsn{0}, .refs = std::move(entry.refs)});
    return;
  }
  unchanged_.Add({.after = after,
                  .outcome = {.lsn = Lsn{0}, .refs = std::move(entry.refs)},
                  .done = std::move(commit.done),
                  .interest = std::move(commit.interest)});
  unchanged_.Advance(committed_);
}

LogRecord Sequencer::BeginRecord(const Transaction::State& transaction) const {
  LogRecord record;
  record.transaction_id = transaction.id.bytes;
  record.actor = transaction.options.actor;
  // The clocks of the leaders differ a little, and time does not decrease for that. A time far ahead came from a wrong
  // clock, and is not inherited. Restored changes keep their times.
  const std::chrono::microseconds now = deps_.clock.WallUnix();
  const bool inherits = !env::WallClock::IsFarAhead(window_->last_time(), now) &&
                        !QUORATE_INJECTED(options_.testing, trust_the_clock);
  record.time_unix_micros = transaction.options.time_unix_micros != 0
                                ? transaction.options.time_unix_micros
                                : (inherits ? std::max(now, window_->last_time()) : now).count();
  record.options_once = !transaction.options.push_options.empty();
  record.link = LinkOf(record);
  // An entry has an epoch only if that has risen, so an ordinary push neither stores nor looks up one.
  const std::uint64_t epoch = std::max(transaction.epoch, options_.epoch ? options_.epoch() : 0);
  record.epoch = epoch > appended_epoch_ ? epoch : 0;
  return record;
}

// Id and time tell an entry from all others. Behind the term fence, every entry is committed or pending.
HistoryLink Sequencer::LinkOf(const LogRecord& record) const {
  const std::uint64_t before = proposals_.any_pending() ? appended_hash_ : committed_hash_;
  if (QUORATE_INJECTED(options_.testing, leave_entries_unlinked)) {
    return {};
  }
  std::string bytes = record.transaction_id;
  AppendBigEndian64(bytes, before);
  AppendBigEndian64(bytes, static_cast<std::uint64_t>(record.time_unix_micros));
  return {.before = before, .after = ReadBigEndian64(Sha256(bytes).view()) | 1};
}

void Sequencer::Append(Waiting commit, PreparedEntry entry) {
  Transaction::State& transaction = *commit.transaction;
  const std::size_t bytes = entry.data.size();
  QUORATE_FAULT("txn.before_append");
  Result<Position> appended = deps_.log.Append(std::move(entry.data));
  if (!appended && appended.error().code() == Code::kResourceExhausted &&
      proposals_.any_pending()) {
    waiting_.push_front(
        std::move(commit));  // There is space again once those before are committed.
    log_is_full_ = true;
    return;
  }
  if (!appended) {
    Refuse(std::move(commit.transaction), std::move(commit.done), std::move(appended).error());
    return;
  }
  if (deps_.on_appended) {
    deps_.on_appended(bytes);
  }
  QUORATE_FAULT("txn.after_append");
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  instruments_->verify_seconds.Observe(Seconds(now - commit.since));
  // From here on the next transaction is verified against this one, although it may still be lost.
  entry.info.lsn = appended->lsn;
  appended_hash_ = entry.history_hash;
  appended_epoch_ = std::max(appended_epoch_, entry.epoch);
  window_.Run(bytes, [info = std::move(entry.info), writes = std::move(entry.writes)](
                         ConflictWindow& window) { window.Add(info, writes); });
  LocalPacks packs;  // As the entry has them.
  for (std::size_t i = 0; i < entry.packs.size(); ++i) {
    if (entry.packs[i]) {
      if (const objects::PackRecord& pack = transaction.packs[i].pack.record();
          pack.inline_bytes.empty()) {
        deps_.packs->KeepFor({.digest = pack.digest, .entry = appended->lsn, .kind = pack.kind});
      }
      packs.push_back(transaction.packs[i].pack.Take());
    }
  }
  proposals_.Add({.position = *appended,
                  .id = transaction.id,
                  .named_by_client = transaction.named_by_client(),
                  .outcome = {.lsn = appended->lsn, .refs = std::move(entry.refs)},
                  .done = std::move(commit.done),
                  .interest = std::move(commit.interest),
                  .repeats = {},
                  .packs = std::move(packs),
                  .appended_at = now},
                 bytes);
  DiscardPacksOf(transaction);  // Those that were left out.
  Destroy(std::move(commit.transaction));
}

void Sequencer::Committed(consensus::Entry entry) {
  strand_.AssertCurrent();
  QUORATE_CHECK(entry.lsn == committed_.Next());
  committed_ = entry.lsn;
  status_.SetCommitted(committed_);
  if (const std::uint64_t hash =
          entry.type == consensus::EntryType::kNormal ? HistoryHashOfEntry(entry.data) : 0;
      hash != 0) {
    committed_hash_ = hash;
  }
  ApplyItem item{.entry = std::move(entry),
                 .record = {},
                 .locals = {},
                 .committed_at = deps_.clock.Monotonic()};
  // Our own entry: the window has its writes since the append.
  if (std::optional<LocalPacks> packs = proposals_.Acknowledge(item.entry.position())) {
    item.locals = *std::move(packs);
    unchanged_.Advance(committed_);
    PassOn(std::move(item), /*is_new=*/false);
    return;
  }
  // An entry of another leader. If it took the place of ours, none of ours after it exists.
  if (proposals_.IsDisplacedBy(item.entry.position())) {
    DropFromWindow(item.entry.lsn);
    proposals_.LoseAll(item.entry.lsn);
    FailUnchanged(LeadershipLost());
  }
  item.locals = proposals_.DecideUnknown(item.entry.position());
  const bool is_new = HoldsTransaction(item.entry);
  if (is_new && verifying_) {
    RefuseVerifying(LeadershipLost());
  }
  PassOn(std::move(item), is_new && !QUORATE_INJECTED(options_.testing, forget_others_writes));
  unchanged_.Advance(committed_);
  Publish();
}

// Every entry passes the queue of the window, so that none overtakes a large one that is being decoded.
void Sequencer::PassOn(ApplyItem item, bool is_new) {
  const std::size_t bytes = is_new ? item.entry.data.size() : 0;
  window_.Run(
      bytes,
      [is_new, item = std::move(item)](ConflictWindow& window) mutable -> Result<ApplyItem> {
        if (is_new) {
          item.record = QUORATE_TRY(DecodeRecord(item.entry.data));
          window.Add(InfoOf(*item.record, item.entry.lsn, item.entry.data.size()),
                     WindowWrites(*item.record));
        }
        return std::move(item);
      },
      std::cref(deliver_));
}

void Sequencer::FailUnchanged(const Error& reason) {
  for (UnchangedCommits::Commit& commit : unchanged_.TakeAll()) {
    answers_.Answer(std::move(commit.done), reason);
  }
}

void Sequencer::RefuseWaiting(const Error& reason) {
  strand_.AssertCurrent();
  RefuseVerifying(reason);
  for (Waiting& waiting : std::exchange(waiting_, {})) {
    Refuse(std::move(waiting.transaction), std::move(waiting.done), reason);
  }
}

// Later transactions must not conflict with entries that may never be committed.
void Sequencer::DropFromWindow(Lsn lsn) {
  RefuseVerifying(closed_.value_or(LeadershipLost()));
  if (!QUORATE_INJECTED(options_.testing, keep_lost_proposals)) {
    window_.Run(proposals_.any_pending() ? proposals_.in_flight_bytes() : 0,
                [lsn](ConflictWindow& window) { window.DropFrom(lsn); });
  }
}

void Sequencer::OnApplied() {
  strand_.AssertCurrent();
  const Lsn lsn = applied_.lsn();
  QUORATE_CHECK(lsn <= committed_);
  log_is_full_ = false;
  proposals_.OnApplied(lsn);
  Trim();
  PassFence();
  Publish();
}

void Sequencer::Leading(Lsn no_op) {
  strand_.AssertCurrent();
  no_op_ = no_op;
  appended_epoch_ = 0;  // The entries of an earlier term may be lost.
  leader_ = ReplicaId{0};
  PassFence();
  Publish();
}

void Sequencer::PassFence() {
  if (!writable() || closed_) {
    return;
  }
  for (Callback<Status>& done : std::exchange(writable_waiters_, {})) {
    std::move(done)(Ok());
  }
  ProcessWaiting();
}

// While too much is in flight, transactions wait until some of it is applied. To refuse them would
// only make clients retry.
void Sequencer::ProcessWaiting() {
  while (!waiting_.empty() && !log_is_full_ && writable() && window_.idle() &&
         proposals_.in_flight() < options_.in_flight_max &&
         proposals_.in_flight_bytes() < options_.in_flight_bytes_max) {
    Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    Process(std::move(next));
  }
}

void Sequencer::Following(ReplicaId leader) {
  strand_.AssertCurrent();
  no_op_.reset();
  leader_ = leader;
  log_is_full_ = false;
  // The next leader may have our entries, or not.
  LeavePendingUnknown();
  const Error lost = LeadershipLost();
  FailUnchanged(lost);
  RefuseWaiting(lost);
  Publish();
}

void Sequencer::LeavePendingUnknown() {
  DropFromWindow(committed_.Next());
  proposals_.LeaveAllUnknown(committed_.Next());
}

void Sequencer::Close(Error reason) {
  strand_.AssertCurrent();
  if (!closed_ || reason.code() == Code::kCorruption) {
    closed_ = std::move(reason);
  }
  RefuseWaiting(*closed_);
  RefuseWritableWaiters(*closed_);
}

void Sequencer::RefuseWritableWaiters(const Error& reason) {
  strand_.AssertCurrent();
  for (Callback<Status>& done : std::exchange(writable_waiters_, {})) {
    std::move(done)(reason);
  }
}

void Sequencer::Abandon() {
  strand_.AssertCurrent();
  QUORATE_CHECK(closed_);
  LeavePendingUnknown();
  FailUnchanged(*closed_);
  Publish();
}

bool Sequencer::drained() const {
  strand_.AssertCurrent();
  return !proposals_.any_pending() && unchanged_.empty() && waiting_.empty() && !verifying_;
}

void Sequencer::TrimWindow() {
  strand_.AssertCurrent();
  Trim();
  Publish();
}

// Memory goes before old snapshots do: what is applied may be forgotten, and whoever began before
// is refused with "too old".
void Sequencer::Trim() {
  if (!window_.idle()) {
    return;  // OnWindowIdle() will.
  }
  const auto trim = [&bounds = options_.window, applied = applied_.lsn(),
                     needed = status_.Evictable(), now = deps_.clock.WallUnix()](
                        ConflictWindow& window, std::size_t log_bytes_max = SIZE_MAX) {
    return window.Trim(bounds, applied, needed, now, log_bytes_max);
  };
  if (const std::size_t left = trim(*window_, options_.small_bytes_max); left > 0) {
    if (!closed_) {  // After a stop the worker may be gone.
      window_.Run(left, trim);
    }
    return;
  }
  if (QUORATE_INJECTED(options_.testing, evict_behind_floor)) {
    window_->Forget(applied_.lsn());
  }
}

void Sequencer::Publish() {
  if (window_.idle()) {
    instruments_->SetWindow(window_->size(), window_->bytes());
  }
  status_.SetCounts({.leading = writable() && !closed_,
                     .in_flight = proposals_.in_flight(),
                     .window_keys = instruments_->keys_before,
                     .window_bytes = instruments_->bytes_before});
}

}  // namespace quorate::txn::internal
