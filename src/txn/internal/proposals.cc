#include "txn/internal/proposals.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/fault_point.h"
#include "base/injected_bug.h"
#include "txn/life_cycle.h"

namespace quorate::txn::internal {
namespace {

Error GivenUp(const TransactionId& id) {
  return MakeLifeCycleError(LifeCycleError::Call::kCommit, LifeCycleError::Reason::kGivenUp)
      .Wrap("transaction " + id.ToHex());
}

}  // namespace

Proposals::Proposals(const TransactionManagerDeps& deps, CommitAnswers& answers,
                     const UnsafeOptions& testing)
    : deps_(deps),
      answers_(answers),
      testing_(testing),
      commit_seconds_(deps.metrics.GetHistogram("quorate_transaction_commit_seconds",
                                                "From the append to the acknowledgement.", {},
                                                env::LatencyBounds())) {
}

void Proposals::Add(Proposal proposal, std::size_t bytes) {
  in_flight_.push_back({.lsn = proposal.position.lsn, .bytes = bytes});
  in_flight_bytes_ += bytes;
  pending_.push_back(std::move(proposal));
  if (QUORATE_INJECTED(testing_, acknowledge_at_append)) {
    answers_.Answer(std::exchange(pending_.back().done, nullptr), pending_.back().outcome);
  }
}

Proposals::Proposal& Proposals::At(Lsn lsn) {
  const auto at = std::ranges::lower_bound(
      pending_, lsn, {}, [](const Proposal& proposal) { return proposal.position.lsn; });
  QUORATE_CHECK(at != pending_.end());
  return *at;
}

Proposals::Proposal* Proposals::Find(std::string_view id) {
  const auto at = std::ranges::find_if(
      pending_, [id](const Proposal& proposal) { return proposal.id.bytes == id; });
  return at == pending_.end() ? nullptr : &*at;
}

std::optional<Lsn> Proposals::last_pending() const {
  return pending_.empty() ? std::nullopt : std::optional(pending_.back().position.lsn);
}

void Proposals::Withdraw(const CommitInterest& interest, bool give_up) {
  const auto ours = [&interest](const auto& commit) { return commit.interest.get() == &interest; };
  for (Proposal& proposal : pending_) {
    if (ours(proposal)) {
      if (CommitDone done = give_up ? std::exchange(proposal.done, nullptr) : nullptr) {
        std::move(done)(GivenUp(proposal.id));
      }
      return;
    }
    // A repeat does not decide about the transaction, so it can end at any time.
    const auto at = std::ranges::find_if(proposal.repeats, ours);
    if (at != proposal.repeats.end()) {
      CommitDone done = std::move(at->done);
      proposal.repeats.erase(at);
      answers_.Answer(std::move(done), GivenUp(proposal.id));
      return;
    }
  }
}

std::optional<LocalPacks> Proposals::Acknowledge(Position position) {
  if (pending_.empty() || pending_.front().position != position) {
    return std::nullopt;
  }
  Proposal ours = std::move(pending_.front());
  pending_.pop_front();
  const std::chrono::duration<double> took = deps_.clock.Monotonic() - ours.appended_at;
  commit_seconds_.Observe(took.count());
  QUORATE_FAULT("txn.before_ack");
  ours.outcome.term = position.term;
  answers_.Answer(std::move(ours.done), std::move(ours.outcome));
  for (Repeat& repeat : ours.repeats) {
    answers_.Answer(std::move(repeat.done), AlreadyCommitted(ours.id, ours.position.lsn));
  }
  return std::move(ours.packs);
}

bool Proposals::IsDisplacedBy(Position position) const {
  return !pending_.empty() && pending_.front().position.lsn == position.lsn &&
         pending_.front().position != position;
}

void Proposals::LoseAll(Lsn from) {
  DropInFlight(from);
  const Error lost = LeadershipLost();
  for (Proposal& proposal : std::exchange(pending_, {})) {
    answers_.Discard(std::move(proposal.packs));
    if (proposal.named_by_client) {
      answers_.NoteAbort(proposal.id, lost);
    }
    AnswerAll(std::move(proposal), lost);
  }
}

// The packs are kept: if the next leader commits the entry, this replica applies it as well.
void Proposals::LeaveAllUnknown(Lsn from) {
  DropInFlight(from);
  for (Proposal& proposal : std::exchange(pending_, {})) {
    unknown_.Add({.position = proposal.position,
                  .id = proposal.id,
                  .named_by_client = proposal.named_by_client,
                  .packs = std::move(proposal.packs)});
    const Error unknown(
        QUORATE_INJECTED(testing_, refuse_unknown) ? Code::kUnavailable : Code::kOutcomeUnknown,
        fmt::format("transaction {} may or may not be committed", proposal.id.ToHex()));
    AnswerAll(std::move(proposal), unknown);
  }
}

LocalPacks Proposals::DecideUnknown(Position position) {
  UnknownProposals::Decided decided = unknown_.Decide(position);
  for (UnknownProposals::Proposal& lost : decided.lost) {
    answers_.Discard(std::move(lost.packs));
    if (lost.named_by_client) {
      answers_.NoteAbort(lost.id, LeadershipLost());
    }
  }
  return std::move(decided.packs);
}

void Proposals::OnApplied(Lsn lsn) {
  while (!in_flight_.empty() && in_flight_.front().lsn <= lsn) {
    in_flight_bytes_ -= in_flight_.front().bytes;
    in_flight_.pop_front();
  }
}

void Proposals::DropInFlight(Lsn from) {
  while (!in_flight_.empty() && in_flight_.back().lsn >= from) {
    in_flight_bytes_ -= in_flight_.back().bytes;
    in_flight_.pop_back();
  }
}

void Proposals::AnswerAll(Proposal proposal, const Error& reason) {
  answers_.Answer(std::move(proposal.done), reason);
  for (Repeat& repeat : proposal.repeats) {
    answers_.Answer(std::move(repeat.done), reason);
  }
}

}  // namespace quorate::txn::internal
