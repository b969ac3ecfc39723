#include "txn/internal/commit_router.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/codes.h"
#include "base/fault_point.h"
#include "txn/internal/formats/transaction_codec.h"
#include "txn/life_cycle.h"
#include "txn/usage.h"

namespace quorate::txn::internal {
namespace {

// A group elects a leader within seconds. A caller that waits for longer than this has none to wait
// for: most members are gone.
constexpr std::chrono::seconds kTimeout(20);
// The same while the leader stays but has not answered: the transaction may wait there for a large one.
constexpr std::chrono::minutes kBusyLeaderTimeout(2);
constexpr int kLargeAttemptsMax = 50;  // Within the time that a transaction gets for its size.

std::vector<objects::PackRecord> RecordsOf(const LocalPacks& packs) {
  std::vector<objects::PackRecord> records;
  for (const auto& pack : packs) {
    records.push_back(pack->record());
  }
  return records;
}

// Packs beside the log outlive the attempts of their transaction, so they stay with the router.
LocalPacks TakeSidePacks(Transaction::State& transaction) {
  LocalPacks side;
  std::vector<StagedPack> staged_packs = std::exchange(transaction.packs, {});
  for (StagedPack& staged : staged_packs) {
    std::unique_ptr<objects::QuarantinedPack> pack = staged.pack.Take();
    if (pack->record().inline_bytes.empty()) {
      side.push_back(std::move(pack));
      pack = NewRemotePack(side.back()->record());
    }
    transaction.packs.push_back(
        {.repository = staged.repository, .pack = UnloggedPack(std::move(pack))});
  }
  return side;
}

bool RefusesWithoutEntry(const CommitOutcome& outcome) {
  return outcome.lsn == Lsn{} && std::ranges::any_of(outcome.refs, [](const auto& conflict) {
           return conflict.has_value();
         });
}

}  // namespace

CommitRouter::CommitRouter(const Environment& environment, Ways ways)
    : env_(environment),
      ways_(std::move(ways)),
      mailbox_(std::make_shared<Mailbox>(environment.strand)) {
}

CommitRouter::~CommitRouter() {
  mailbox_->Close();
}

void CommitRouter::Mailbox::Post(env::Task task) {
  const MutexLock lock(mutex_);
  if (strand_ == nullptr) {
    return;
  }
  strand_->Post([self = shared_from_this(), task = std::move(task)]() mutable {
    if (self->open()) {
      std::move(task)();
    }
  });
}

bool CommitRouter::Mailbox::open() {
  const MutexLock lock(mutex_);
  return strand_ != nullptr;
}

void CommitRouter::Mailbox::Close() {
  const MutexLock lock(mutex_);
  strand_ = nullptr;
}

void CommitRouter::Add(StatePtr transaction, std::shared_ptr<CommitInterest> interest,
                       CommitDone done) {
  if (closed_) {
    std::move(done)(*closed_);
    return;
  }
  const std::uint64_t number = next_++;
  Commit commit{.id = transaction->id.bytes,
                .bytes = {},
                .packs = TakeSidePacks(*transaction),
                .done = std::move(done),
                .interest = std::move(interest),
                .since = env_.clock.Monotonic(),
                .first = nullptr,
                .detours = env_.peers.CountDetours()};
  commit.under_way = commit.preparing = true;
  commits_.emplace(number, std::move(commit));
  const Transaction::State& staged = *transaction;
  env_.large.Run(
      EstimateBytes(staged), [&staged] { return EncodeTransaction(staged); },
      [this, number, transaction = std::move(transaction)](std::string bytes) mutable {
        Encoded(number, std::move(transaction), std::move(bytes));
      });
}

void CommitRouter::Encoded(std::uint64_t number, StatePtr transaction, std::string bytes) {
  const auto found = commits_.find(number);
  if (found == commits_.end()) {
    env_.large.Destroy(std::move(transaction));  // Its caller gave up.
    return;
  }
  Commit& commit = found->second;
  commit.bytes = std::make_shared<const std::string>(std::move(bytes));
  commit.first = std::move(transaction);
  commit.under_way = commit.preparing = false;
  waiting_ = true;
  Start(number);
}

// `then` runs unless the commit has been answered.
void CommitRouter::Decode(std::uint64_t number, Callback<StatePtr> then) {
  const std::shared_ptr<const std::string> bytes = commits_.at(number).bytes;
  env_.large.Run(
      bytes->size(), [this, bytes] { return DecodeTransaction(env_.storage_id, *bytes); },
      [this, number, then = std::move(then)](Result<StatePtr> transaction) mutable {
        if (!transaction) {
          Answer(number, std::move(transaction).error());
        } else if (commits_.contains(number)) {
          std::move(then)(*std::move(transaction));
        } else {
          env_.large.Destroy(*std::move(transaction));
        }
      });
}

void CommitRouter::Start(std::uint64_t number) {
  Commit& commit = commits_.at(number);
  if (!commit.packs.empty() && !commit.shared) {
    SharePacks(number, commit);
  } else if (leading_) {
    StartHere(number, commit);
  } else if (leader_.value != 0) {
    StartThere(number, commit);
  }
}

void CommitRouter::SharePacks(std::uint64_t number, Commit& commit) {
  commit.under_way = commit.preparing = true;
  env_.peers.Share(RecordsOf(commit.packs), [this, number, mailbox = mailbox_](Status shared) {
    mailbox->Post([this, number, shared = std::move(shared)]() mutable { Shared(number, shared); });
  });
}

void CommitRouter::Shared(std::uint64_t number, const Status& shared) {
  const auto found = commits_.find(number);
  if (found == commits_.end()) {
    return;  // Its caller gave up.
  }
  Commit& commit = found->second;
  commit.under_way = commit.preparing = false;
  commit.obstacle.reset();
  if (!shared) {
    commit.obstacle =
        Error(Code::kUnavailable, "too few nodes have taken the pack: " + shared.error().message());
    if (!std::exchange(commit.not_shared, true)) {
      commit.since = env_.clock.Monotonic();  // Copying alone may take longer than the timeout.
    } else if (env_.clock.Monotonic() - commit.since > env_.pace.Extend(kTimeout)) {
      Answer(number, *commit.obstacle);
      return;
    }
  }
  waiting_ = true;  // If it failed, Tick() tries again.
  if (shared) {
    commit.shared = true;
    commit.since = env_.clock.Monotonic();
    Start(number);
  }
}

void CommitRouter::StartHere(std::uint64_t number, Commit& commit) {
  if (commit.first == nullptr) {
    commit.under_way = commit.preparing = true;
    Decode(number, [this, number, &commit](StatePtr transaction) {
      commit.first = std::move(transaction);
      commit.under_way = commit.preparing = false;
      Start(number);  // Another replica may lead by now.
    });
    return;
  }
  commit.under_way = commit.here = true;
  commit.leader = {};
  commit.term = {};
  ways_.submit_here(
      std::move(commit.first), commit.interest,
      [this, number](Result<CommitOutcome> result) { Ended(number, std::move(result)); });
}

void CommitRouter::StartThere(std::uint64_t number, Commit& commit) {
  env_.large.Destroy(std::move(commit.first));
  commit.under_way = true;
  commit.here = false;
  commit.leader = leader_;
  commit.term = term_;
  env_.peers.Commit(
      leader_, BindToTerm(*commit.bytes, term_),
      [this, number, sent = commit.bytes->size(), mailbox = mailbox_](Result<std::string> answer) {
        mailbox->Post([this, number, sent, answer = std::move(answer)]() mutable {
          Received(number, sent, std::move(answer));
        });
      });
}

// The decoded answer grows with the transaction, although it has only a byte for each accepted reference.
void CommitRouter::Received(std::uint64_t number, std::size_t sent, Result<std::string> answer) {
  if (!answer) {
    Ended(number, std::move(answer).error());
    return;
  }
  env_.large.Run(
      sent, [bytes = *std::move(answer)] { return DecodeAnswer(bytes); },
      [this, number](Result<CommitOutcome> result) { Ended(number, std::move(result)); });
}

void CommitRouter::Ended(std::uint64_t number, Result<CommitOutcome> result) {
  const auto found = commits_.find(number);
  if (found == commits_.end()) {
    return;  // Its caller gave up.
  }
  Commit& commit = found->second;
  if (!QUORATE_FAULT_STATUS(
          fmt::format("txn.commit_answer:{}", PartitionOf(env_.storage_id).value))) {
    result = Error(Code::kOutcomeUnknown, "the leader's answer was lost at a fault point");
  }
  commit.under_way = commit.here = false;
  waiting_ = true;
  const Code code = result ? Code::kInternal : result.error().code();
  const bool too_old = !result && SnapshotTooOldOf(result.error()) != nullptr;
  if (commit.unknown && (code == Code::kAlreadyExists || too_old)) {
    FindOutcome(number, commit);
    return;
  }
  // The leader verifies a transaction only if no earlier attempt has an entry. But one may still arrive.
  const bool is_last = !MayBeOvertaking(commit);
  if (result && !is_last && RefusesWithoutEntry(*result)) {
    result = Error(Code::kConflict, "a reference has another value");
  }
  if (result || (is_last && (code == Code::kConflict || IsQuotaRefusal(result.error())))) {
    Answer(number, std::move(result));
    return;
  }
  const bool lost = code == Code::kOutcomeUnknown;
  const bool may_help =
      WasInterrupted(code) || (commit.unknown && code == Code::kResourceExhausted);
  const bool ends = closed_ || LifeCycleErrorOf(result.error()) != nullptr;
  if (may_help && !ends) {
    commit.unknown = commit.unknown || lost;
    commit.lost_in = lost ? commit.term : commit.lost_in;
    commit.unanswered = lost;
    commit.obstacle.reset();
    if (code == Code::kUnavailable) {
      commit.obstacle = Error(code, "the leader has not taken it: " + result.error().message());
    }
    // Each attempt copies the transaction on the strand, which may have an election to run.
    commit.again_at =
        env_.clock.Monotonic() +
        std::chrono::milliseconds(TimeForBytes(commit.bytes->size())) / kLargeAttemptsMax;
    if (LeaderChangedSince(commit)) {
      Start(number);  // The next leader was known before this answer came.
    }
    return;  // Otherwise Tick() or the next leader continues.
  }
  if (commit.unknown && !lost) {  // Refused now, but an earlier attempt may have been committed.
    result = Error(Code::kOutcomeUnknown, "the leader was lost; then: " + result.error().message());
  }
  Answer(number, std::move(result));
}

// Whether a lost attempt may reach the sequencer after the last one: on another way, or after a longer wait for its packs.
bool CommitRouter::MayBeOvertaking(const Commit& commit) const {
  const bool fetches =
      !commit.packs.empty() && commit.term != Term{} && commit.term == commit.lost_in;
  return commit.unknown && (fetches || commit.detours != env_.peers.CountDetours());
}

bool CommitRouter::LeaderChangedSince(const Commit& commit) const {
  return leading_ ? commit.leader.value != 0
                  : leader_.value != 0 && (leader_ != commit.leader || term_ != commit.term);
}

bool CommitRouter::Has(const std::string& id) const {
  return std::ranges::any_of(
      commits_, [&id](const auto& item) { return item.second.id == id && !item.second.looks; });
}

void CommitRouter::FindOutcome(std::uint64_t number, Commit& commit) {
  commit.under_way = commit.looks = true;
  Decode(number, [this, number](StatePtr transaction) {
    ways_.find_outcome(std::move(transaction), [this, number](Result<CommitOutcome> result) {
      Answer(number, std::move(result));
    });
  });
}

void CommitRouter::Answer(std::uint64_t number, Result<CommitOutcome> result) {
  const auto found = commits_.find(number);
  if (found == commits_.end()) {
    return;
  }
  Commit commit = std::move(found->second);
  commits_.erase(found);
  env_.large.Destroy(std::move(commit.first));
  if (result && commit.leader.value != 0 && result->lsn > newest_.lsn) {
    newest_ = {.lsn = result->lsn, .term = result->term};
  }
  // Otherwise an entry names them, or may do so.
  if (!result && result.error().code() != Code::kOutcomeUnknown && !commit.unknown) {
    ways_.discard(std::move(commit.packs));
  } else if (!commit.packs.empty()) {
    ways_.release(std::move(commit.packs));
  }
  if (commit.done != nullptr) {
    std::move(commit.done)(std::move(result));
  }
}

void CommitRouter::Withdraw(const CommitInterest& interest, bool give_up) {
  for (auto& [number, commit] : commits_) {
    if (commit.interest.get() != &interest || commit.here) {
      continue;  // The sequencer answers what it has.
    }
    if ((!commit.under_way || commit.preparing) && !commit.unknown) {
      Answer(number,
             MakeLifeCycleError(LifeCycleError::Call::kCommit, LifeCycleError::Reason::kCancelled));
    } else if (give_up && commit.done != nullptr) {
      // It continues without its caller, who may ask for the outcome.
      std::exchange(commit.done, nullptr)(
          MakeLifeCycleError(LifeCycleError::Call::kCommit, LifeCycleError::Reason::kGivenUp));
    }
    return;
  }
}

void CommitRouter::Leading() {
  leading_ = true;
  leader_ = {};
  StartWaiting();
}

void CommitRouter::Following(ReplicaId leader, Term term) {
  term_ = term;
  leading_ = false;
  leader_ = leader;
  StartWaiting();
}

void CommitRouter::Tick() {
  waiting_ = !commits_.empty();
  const std::chrono::nanoseconds now = env_.clock.Monotonic();
  std::vector<std::uint64_t> overdue;
  for (const auto& [number, commit] : commits_) {
    if (!commit.under_way && now - commit.since > env_.pace.Extend(TimeoutOf(commit))) {
      overdue.push_back(number);
    }
  }
  for (const std::uint64_t number : overdue) {
    Answer(number, Overdue(commits_.at(number)));
  }
  StartWaiting();
}

std::chrono::seconds CommitRouter::TimeoutOf(const Commit& commit) const {
  const bool leader_is_busy = commit.unanswered && leader_.value != 0 && leader_ == commit.leader;
  return TimeForBytes(commit.bytes->size()) +
         (leader_is_busy ? std::chrono::seconds(kBusyLeaderTimeout) : kTimeout);
}

Error CommitRouter::Overdue(const Commit& commit) const {
  if (commit.unknown) {
    return Error(Code::kOutcomeUnknown, "the leader was lost, and no other one was found");
  }
  const bool knows_leader = leading_ || leader_.value != 0;
  const std::string cause =
      knows_leader && commit.obstacle ? commit.obstacle->message() : "no leader can be reached";
  return Error(Code::kUnavailable, cause + "; nothing was done");
}

void CommitRouter::StartWaiting() {
  if (!leading_ && leader_.value == 0) {
    return;
  }
  std::vector<std::uint64_t> waiting;
  for (const auto& [number, commit] : commits_) {
    if (!commit.under_way &&
        (LeaderChangedSince(commit) || env_.clock.Monotonic() >= commit.again_at)) {
      waiting.push_back(number);
    }
  }
  for (const std::uint64_t number : waiting) {
    if (commits_.contains(number) && !commits_.at(number).under_way) {
      Start(number);
    }
  }
}

void CommitRouter::Close(const Error& reason) {
  closed_ = reason;
  std::vector<std::uint64_t> waiting;
  for (const auto& [number, commit] : commits_) {
    // The search for an outcome waits for a read, which would wait for the end of the partition.
    if (!commit.under_way || commit.preparing || commit.looks) {
      waiting.push_back(number);
    }
  }
  for (const std::uint64_t number : waiting) {
    const bool unknown = commits_.at(number).unknown;
    Answer(number, unknown ? Error(Code::kOutcomeUnknown, reason.message()) : reason);
  }
}

}  // namespace quorate::txn::internal
