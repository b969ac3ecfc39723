// What a Replica keeps of its log, and the checkpoints that it offers to members that need more.
#include <algorithm>
#include <iterator>

#include "base/injected_bug.h"
#include "raft/replica.h"

namespace quorate::raft {

void Replica::Compact(Lsn lsn) {
  strand_.AssertCurrent();
  if (!running()) {
    return;
  }
  // Whether or not anything is dropped: a start reads again what comes after the configuration. And
  // first, so that it is never older than the log.
  SaveConfState(node_->status().applied);
  const Lsn upto = std::min({lsn, machine_applied_, CompactionFloor()});
  if (upto <= view_.truncated().lsn) {
    return;
  }
  const Result<Term> term = view_.TermAt(upto);
  if (!term) {
    // A damaged entry that everybody has applied harms nobody. The next round cuts elsewhere.
    logger_.Warn("log not cut", {{"partition", PartitionOf(storage_id_).value},
                                 {"reason", term.error().ToString()}});
    view_.ForgetReadError();
    return;
  }
  const Position position{.lsn = upto, .term = *term};
  logs_.TruncatePrefix(storage_id_, position);
  view_.Truncated(position);
}

Lsn Replica::CompactionFloor() {
  const consensus::NodeStatus now = node_->status();
  Lsn floor = std::min(now.applied, now.persisted);
  if (members_.alone() || QUORATE_INJECTED(options_.testing, compact_past_members)) {
    return floor;
  }
  const auto peers = node_->Progress();
  if (!peers) {
    standstills_.clear();
    answered_at_.clear();
    return options_.offers_checkpoints ? floor : std::min(floor, everywhere_);
  }
  for (const consensus::PeerProgress& peer : *peers) {
    const bool copies = offers_.contains(peer.id) || !Answers(peer) || IsStuck(peer, now.applied);
    if (!options_.offers_checkpoints || !copies) {
      floor = std::min(floor, peer.matched);
    }
  }
  return std::min(floor, KeptForOffers());
}

// The engine clears `recent_active` once in each election timeout. A log that is cut before the next answer would cost a
// member that is catching up another copy.
bool Replica::Answers(const consensus::PeerProgress& peer) const {
  const auto answered = answered_at_.find(peer.id);
  return peer.recent_active ||
         (answered != answered_at_.end() && ticks_ - answered->second < options_.election_ticks);
}

bool Replica::IsStuck(const consensus::PeerProgress& peer, Lsn applied) {
  const Standstill now{.matched = peer.matched, .since = ticks_};
  Standstill& known = standstills_.try_emplace(peer.id, now).first->second;
  if (known.matched != peer.matched || peer.matched >= applied) {
    known = now;
  }
  return ticks_ - known.since > options_.offer_kept_ticks;
}

// The member copies the state as it is then, and needs the entries after it.
Result<consensus::Checkpoint> Replica::OfferCheckpoint(ReplicaId to) {
  const Position position{.lsn = machine_applied_,
                          .term = QUORATE_TRY(view_.TermAt(machine_applied_))};
  Offer& offer = offers_.try_emplace(to, Offer{.first = position.lsn}).first->second;
  offer.newest = position;
  offer.quiet = 0;
  offer.sent = true;
  return consensus::Checkpoint{
      .position = position, .conf_state = members_.conf(), .manifest = "copy"};
}

// The engine sends nothing more to a member before it knows the fate of a checkpoint. Told of a success,
// it continues behind the checkpoint, and learns from the answer what the member has: everything up to
// some copy, so that the kept entries follow, or nothing new, so that it offers another one.
void Replica::RepeatOffers() {
  if (offers_.empty()) {
    return;
  }
  const auto peers = node_->Progress();
  if (!peers) {
    offers_.clear();
    return;
  }
  for (auto at = offers_.begin(); at != offers_.end();) {
    auto& [member, offer] = *at;
    const auto peer = std::ranges::find(*peers, member, &consensus::PeerProgress::id);
    const bool ended = peer == peers->end() || peer->matched >= offer.first;
    const bool outdated = ++offer.age > options_.offer_kept_ticks;
    if (offer.sent && (ended || outdated || ++offer.quiet >= options_.offer_ticks)) {
      offer.sent = false;
      FenceOnError(node_->ReportSnapshot(member, /*failed=*/false));
    }
    at = ended || outdated ? offers_.erase(at) : std::next(at);
  }
}

// Whether the log agrees with the sender's up to there.
bool Replica::Has(Position position) {
  if (position.lsn <= node_->status().commit) {
    return true;
  }
  const Result<Term> term =
      position.lsn > view_.last() ? Error(Code::kUnavailable, "") : view_.TermAt(position.lsn);
  return term && *term == position.term;
}

Lsn Replica::KeptForOffers() {
  Lsn kept = machine_applied_;
  for (const auto& [member, offer] : offers_) {
    // No majority needs a learner. If it returns too late, it copies the rest.
    if (members_.conf().IsVoter(member) || Reaches(member)) {
      kept = std::min(kept, offer.first);
    }
  }
  return kept;
}

}  // namespace quorate::raft
