// Transactions that travel between the replicas of a group.
#include <utility>

#include "txn/internal/apply/apply_queue.h"
#include "txn/internal/commit_router.h"
#include "txn/internal/formats/transaction_codec.h"
#include "txn/internal/large_work.h"
#include "txn/internal/sequencer.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {
namespace {

// What the committed entry at `lsn` did with each reference that the transaction staged. The entry
// itself has only those that it changed. Even a single one may have lost, because a key or HEAD
// also makes an entry.
Result<CommitOutcome> OutcomeOf(const Transaction::State& transaction, const Snapshot& snapshot,
                                Lsn lsn) {
  CommitOutcome outcome{.lsn = lsn, .refs = {}};
  outcome.refs.resize(transaction.refs.size());
  if (transaction.options.all_or_nothing) {
    return outcome;
  }
  for (std::size_t i = 0; i < transaction.refs.size(); ++i) {
    const RefUpdate& update = transaction.refs[i].update;
    std::optional<RefValue> now =
        QUORATE_TRY(snapshot.FindRefAt(update.repository, update.name, lsn));
    if (now != update.value) {
      outcome.refs[i] = Conflict{
          .kind = Conflict::Kind::kValueChanged,
          .key = {ConflictKey::Kind::kRef, update.repository, update.name},
          .expected = update.expected ? update.expected->value : transaction.refs[i].in_snapshot,
          .found = std::move(now),
          .winner = {}};
    }
  }
  return outcome;
}

}  // namespace

std::unique_ptr<internal::CommitRouter> TransactionManager::MakeRouter() {
  return std::make_unique<internal::CommitRouter>(
      internal::CommitRouter::Environment{.storage_id = deps_.storage_id,
                                          .strand = deps_.strand,
                                          .clock = deps_.clock,
                                          .peers = *deps_.peers,
                                          .pace = pace(),
                                          .large = *large_},
      internal::CommitRouter::Ways{
          .submit_here =
              [this](std::unique_ptr<Transaction::State> transaction,
                     std::shared_ptr<internal::CommitInterest> interest, CommitDone done) {
                SubmitHere(std::move(transaction), std::move(interest), std::move(done));
              },
          .find_outcome = std::bind_front(&TransactionManager::FindForwarded, this),
          .discard = [this](internal::LocalPacks packs) { sequencer_->Discard(std::move(packs)); },
          .release =
              [this](internal::LocalPacks packs) {
                deps_.storage.Post([packs = std::move(packs)]() mutable { packs.clear(); });
              }});
}

void TransactionManager::CommitForwarded(std::string transaction, FetchPacks fetch,
                                         Callback<std::string> done) {
  deps_.strand.Post([this, self = shared_from_this(), bytes = std::move(transaction),
                     fetch = std::move(fetch), done = std::move(done)]() mutable {
    if (sequencer_ == nullptr) {
      std::move(done)(internal::EncodeAnswer(Error(Code::kUnavailable, "not open yet")));
      return;
    }
    const std::size_t size = bytes.size();
    CommitDone answer = [this, size,
                         done = std::move(done)](Result<CommitOutcome> outcome) mutable {
      // The damage is this replica's alone, and the sender should try the next leader.
      if (!outcome && outcome.error().code() == Code::kCorruption && status_->fenced()) {
        outcome = Error(Code::kUnavailable, outcome.error().message());
      }
      large_->Run(
          size, [outcome = std::move(outcome)] { return internal::EncodeAnswer(outcome); },
          [done = std::move(done)](std::string encoded) mutable {
            std::move(done)(std::move(encoded));
          });
    };
    large_->Run(
        size,
        [this, bytes = std::move(bytes)] {
          return internal::DecodeTransaction(deps_.storage_id, bytes);
        },
        [this, fetch = std::move(fetch),
         answer = std::move(answer)](Result<std::unique_ptr<Transaction::State>> staged) mutable {
          if (staged) {
            FetchAndSubmit(*std::move(staged), std::move(fetch), std::move(answer));
          } else {
            std::move(answer)(std::move(staged).error());
          }
        });
  });
}

void TransactionManager::FetchAndSubmit(std::unique_ptr<Transaction::State> transaction,
                                        FetchPacks fetch, CommitDone done) {
  std::vector<objects::NamedPack> packs;
  for (const internal::StagedPack& staged : transaction->packs) {
    if (const objects::PackRecord& pack = staged.pack.record(); pack.inline_bytes.empty()) {
      packs.push_back({.digest = pack.digest, .kind = pack.kind});
    }
  }
  auto submit = [self = shared_from_this(), transaction = std::move(transaction),
                 done = std::move(done)](Status fetched) mutable {
    self->deps_.strand.AssertCurrent();
    // The sender may have given this attempt up, and have passed on the refusal of another leader.
    if (transaction->only_in != Term{} && self->leading_ &&
        self->leading_->term != transaction->only_in) {
      fetched = Error(Code::kNotLeader, "the transaction was sent to the leader of another term");
    }
    if (fetched) {
      self->SubmitHere(std::move(transaction), std::make_shared<internal::CommitInterest>(),
                       std::move(done));
    } else {
      self->large_->Destroy(std::move(transaction));
      std::move(done)(fetched.error());
    }
  };
  if (packs.empty()) {
    submit(Ok());
    return;
  }
  std::move(fetch)(std::move(packs), [this, submit = std::move(submit)](Status fetched) mutable {
    deps_.strand.Post(
        [submit = std::move(submit), fetched = std::move(fetched)]() mutable { submit(fetched); });
  });
}

void TransactionManager::RetryCommits() {
  if ((router_ == nullptr || !router_->may_wait()) && status_->Serving()) {
    return;
  }
  deps_.strand.Post([self = shared_from_this()] {
    self->deps_.strand.AssertCurrent();
    if (self->router_ != nullptr) {
      self->router_->Tick();
      self->RefuseOverdueReaders();  // A commit may wait for one.
    }
    self->StopLogWhenDrained();
    self->FinishStop();
  });
}

// Everything that was committed before this call is applied when FindOutcome() answers.
void TransactionManager::FindForwarded(std::unique_ptr<Transaction::State> state, CommitDone done) {
  std::string id = state->id.bytes;
  FindOutcome(std::move(id), [self = shared_from_this(), state = std::move(state),
                              done = std::move(done)](Result<TransactionOutcome> found) mutable {
    const auto outcome = [&]() -> Result<CommitOutcome> {
      if (!found) {
        return Error(Code::kOutcomeUnknown, found.error().message());
      }
      if (found->state == TransactionOutcome::State::kCommitted) {
        const Result<Snapshot> snapshot = self->LocalSnapshot();
        Result<CommitOutcome> committed =
            snapshot ? OutcomeOf(*state, *snapshot, found->committed->lsn) : snapshot.error();
        return committed ? std::move(committed)
                         : Error(Code::kOutcomeUnknown, committed.error().message());
      }
      // The entry of an earlier attempt would lie after the snapshot.
      if (found->state == TransactionOutcome::State::kNotFound ||
          (found->state == TransactionOutcome::State::kTooOld &&
           found->known_from <= state->snapshot.lsn().Next())) {
        return Error(Code::kUnavailable, "the leader was lost; nothing was done");
      }
      return Error(Code::kOutcomeUnknown,
                   "the leader was lost, and no reachable node knows the transaction");
    };
    Result<CommitOutcome> answer = outcome();
    self->deps_.strand.Post([answer = std::move(answer), done = std::move(done)]() mutable {
      std::move(done)(std::move(answer));
    });
  });
}

}  // namespace quorate::txn
