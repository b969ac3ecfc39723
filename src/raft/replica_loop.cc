// The ready loop of a Replica. The order of its steps is binding; README.md gives the reasons.
#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/fault_point.h"
#include "base/injected_bug.h"
#include "raft/replica.h"

namespace quorate::raft {
namespace {

struct ReadBack final : consensus::EntrySink {
  void Push(const consensus::EntryView& entry) override {
    entries.push_back(consensus::Entry::From(entry));
  }
  std::vector<consensus::Entry> entries;
};

}  // namespace

// Posts the loop, so that all calls of one burst share Readies, messages and syncs.
void Replica::ScheduleDrain() {
  if (drain_posted_) {
    return;
  }
  drain_posted_ = true;
  strand_.Post([this, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) {
      Drain();
    }
  });
}

void Replica::Drain() {
  strand_.AssertCurrent();
  drain_posted_ = false;
  if (!running() || !FenceOnError(FlushBurst())) {
    return;
  }
  do {
    while (running() && node_->HasReady()) {
      if (!FenceOnError(HandleReady())) {
        return;
      }
    }
    if (!running()) {
      return;
    }
    if (node_->poisoned()) {
      Fence(Error(Code::kCorruption, node_->poison_reason()));
      return;
    }
  } while (AskForReads() || CampaignIfAlone());
  if (!FenceOnError(DeliverHeldBack())) {
    return;
  }
  AnnounceLeading();
  if (hand_over_.TakeDue()) {
    HandOverLeadership();
  }
  const consensus::NodeStatus now = node_->status();
  view_.Trim(now.applied, now.persisted, options_.cache_bytes_max);
}

// No call may reach the engine between TakeReady() and AdvanceAppend(). The state machine is
// therefore called after the latter.
Status Replica::HandleReady() {
  consensus::Ready ready = QUORATE_TRY(node_->TakeReady());
  // The engine gets only offers of what is committed here. It takes one whose entry has another term.
  if (ready.checkpoint) {
    return Error(Code::kCorruption, "the leader has committed another history");
  }
  // At once: followers write while we do.
  Send(std::exchange(ready.messages, {}));
  QUORATE_TRY(view_.Append(ready.entries));
  Persist(ready);
  QUORATE_TRY(node_->AdvanceAppend());
  const consensus::NodeStatus now = node_->status();  // The status that this Ready belongs to.
  SettleDurable();
  if (!running()) {
    return Ok();
  }

  AnswerReads(ready.reads);
  // A new leader drops the questions of followers until its first entry is committed.
  const auto begins_term = [&now](const consensus::EntryView& entry) {
    return entry.term == now.term && entry.type == consensus::EntryType::kNormal &&
           entry.data.empty();
  };
  if (now.role != consensus::Role::kLeader && std::ranges::any_of(ready.committed, begins_term)) {
    reads_.AskAgain();
  }
  Deliver(ready.committed);
  return running() ? NoteRole(now, ready.entries) : Ok();
}

void Replica::Send(std::vector<consensus::OutgoingMessage> messages) {
  for (consensus::OutgoingMessage& message : messages) {
    QUORATE_FAULT("raft.before_send");
    const auto offer = offers_.find(message.to);
    if (message.is_snapshot && offer == offers_.end()) {
      FenceOnError(node_->ReportSnapshot(message.to, /*failed=*/true));  // Too old meanwhile.
      continue;
    }
    transport_.Send({.partition = PartitionOf(storage_id_),
                     .from = identity_.replica,
                     .to = message.to,
                     .bytes = std::move(message.bytes),
                     .is_checkpoint = message.is_snapshot,
                     .checkpoint = message.is_snapshot ? offer->second.newest : Position{},
                     .truncated = view_.truncated().lsn});
  }
}

// A new commit index alone is not written (docs/decisions/0006). It is written with each change of
// the configuration and with that change's commit: a replica that acknowledged a change must know
// after a restart that the previous one is committed. Otherwise it could win an election with an
// outdated majority (testdata/acknowledged-change.txt).
bool Replica::MustWriteHardState(const consensus::Ready& ready) const {
  if (hard_state_ == hard_written_) {
    return false;
  }
  const auto changes_members = [](const consensus::EntryView& entry) {
    return entry.type != consensus::EntryType::kNormal;
  };
  return hard_state_.term != hard_written_.term || hard_state_.vote != hard_written_.vote ||
         std::ranges::any_of(ready.entries, changes_members) ||
         std::ranges::any_of(ready.committed, changes_members);
}

// Entries and hard state of one ready are one request: a replica never restarts with the one and
// without the other.
void Replica::Persist(consensus::Ready& ready) {
  log::PersistRequest request{.storage_id = storage_id_, .must_sync = ready.must_sync};
  const consensus::HardState before = hard_state_;
  hard_state_ = ready.hard_state.value_or(hard_state_);
  if (hard_state_.term != before.term || hard_state_.vote != before.vote) {
    persists_.NoteVote(ready.number);
  }
  SendAheadOfSyncs(ready.persisted_messages);
  if (MustWriteHardState(ready)) {
    request.hard_state = hard_written_ = hard_state_;
  }
  request.entries.reserve(ready.entries.size());
  for (const consensus::EntryView& entry : ready.entries) {
    request.entries.push_back(consensus::Entry::From(entry));
  }
  if (QUORATE_INJECTED(options_.testing, persists_wrongly())) {
    PersistWrongly(std::move(request), ready);
    return;
  }

  const bool writes = !request.entries.empty() || request.hard_state.has_value();
  persists_.Push({.number = ready.number,
                  .writing = writes,
                  .since = ticks_,
                  .messages = std::exchange(ready.persisted_messages, {})});
  if (writes) {
    QUORATE_FAULT("raft.before_persist");
    ++writes_under_way_;
    logs_.Persist(std::move(request), strand_, [this, alive = std::weak_ptr(alive_)] {
      if (!alive.expired()) {
        OnPersisted();
      }
    });
  }
}

// Leaves in `messages` those that must wait.
void Replica::SendAheadOfSyncs(std::vector<consensus::OutgoingMessage>& messages) {
  std::vector<consensus::OutgoingMessage> ahead;
  for (consensus::OutgoingMessage& message : std::exchange(messages, {})) {
    (MayPassSyncs(message) ? ahead : messages).push_back(std::move(message));
  }
  Send(std::move(ahead));
}

// These messages only state that this replica is still in its term. A crash that loses entries
// does not make that false (docs/decisions/0041).
bool Replica::MayPassSyncs(const consensus::OutgoingMessage& message) const {
  using Type = consensus::MessageType;
  if (message.Is(Type::kHeartbeatResponse) || message.Is(Type::kReadIndex) ||
      message.Is(Type::kCheckQuorum)) {
    return persists_.vote_is_durable() && persists_.Age(ticks_) < options_.write_ticks_max &&
           !QUORATE_INJECTED(options_.testing, answer_behind_syncs);
  }
  return QUORATE_INJECTED(options_.testing, sends_early(message));
}

void Replica::OnPersisted() {
  strand_.AssertCurrent();
  QUORATE_FAULT("raft.after_persist");
  QUORATE_CHECK(writes_under_way_ > 0);
  --writes_under_way_;
  if (stopping_) {
    if (writes_under_way_ == 0) {
      FinishStop();
    }
    return;
  }
  if (!running() || !FenceOnError(FlushBurst())) {
    return;
  }
  if (!QUORATE_INJECTED(options_.testing, report_before_persist)) {
    persists_.Written();
  }
  SettleDurable();
  if (running()) {
    ScheduleDrain();
  }
}

// Report to the engine first, then send the messages: they promise data that the engine must know
// to be durable.
void Replica::SettleDurable() {
  while (auto ticket = persists_.Pop()) {
    if (!FenceOnError(node_->OnPersist(ticket->number))) {
      return;
    }
    Send(std::move(ticket->messages));
  }
}

// The state machine gets what it has space for. The rest stays in the log, and DeliverHeldBack()
// reads it from there.
void Replica::Deliver(std::span<const consensus::EntryView> committed) {
  std::vector<consensus::Entry> fresh;
  Lsn known;
  for (const consensus::EntryView& view : committed) {
    if (view.type != consensus::EntryType::kNormal && view.lsn > members_.known()) {
      members_.NoteCommitted(consensus::Entry::From(view));
      window_.DeliverUpTo(view.lsn);  // The engine starts no election while it is unapplied.
    }
    if (view.lsn <= window_.delivered()) {
      // After a restart the engine hands out again what the state machine has applied.
      known = view.lsn;
      members_.NoteApplied(view.data.size());
    } else if (!window_.holds_back() && !Gathers() && window_.Take(view.data.size())) {
      QUORATE_CHECK(view.lsn == window_.delivered());
      fresh.push_back(consensus::Entry::From(view));
    } else {
      window_.HoldBack(view.data.size());
    }
    window_.Committed(view.lsn);
  }
  if (known.value != 0) {
    ApplyTo(known);
  }
  if (running() && !fresh.empty()) {
    machine_->OnCommitted(std::move(fresh));
  }
}

// A leader delivers at once, because its clients wait for that.
bool Replica::Gathers() const {
  return !leadership_.led() && window_.gathers();
}

// Reads and delivers a piece at a time, so that the machine can apply one while the next is read.
Status Replica::DeliverHeldBack() {
  if (Gathers()) {
    return Ok();
  }
  window_.DeliverUpTo(window_.committed());  // Also what there is no space for yet.
  while (running() && window_.holds_back() && window_.space() > 0) {
    const std::size_t piece = std::min(window_.space(), options_.committed_bytes_per_ready_max);
    ReadBack read;
    QUORATE_TRY(view_.Entries(window_.delivered().Next(), window_.committed().Next(), piece, read));
    std::vector<consensus::Entry> fresh;
    for (consensus::Entry& entry : read.entries) {
      if (!window_.Take(entry.data.size())) {
        break;
      }
      fresh.push_back(std::move(entry));
    }
    if (fresh.empty()) {
      break;
    }
    machine_->OnCommitted(std::move(fresh));
  }
  return Ok();
}

void Replica::AnswerReads(const std::vector<consensus::ReadState>& reads) {
  for (const consensus::ReadState& read : reads) {
    window_.DeliverUpTo(read.lsn);  // The engine may not have handed it out yet.
    reads_.Answer(read.context, read.lsn);
  }
}

// True if a question went to the engine. One that it would not take yet (no leader, or nothing
// committed in this term) is tried again when something has happened.
bool Replica::AskForReads() {
  if (!reads_.WantsToAsk()) {
    return false;
  }
  const Status asked = node_->ReadIndex(reads_.Ask());
  if (asked) {
    return true;
  }
  reads_.AskAgain();
  if (node_->poisoned()) {
    Fence(asked.error());
  }
  return false;
}

}  // namespace quorate::raft
