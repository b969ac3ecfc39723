// Leadership: how a Replica gains it, notices it, and gives it up.
#include <utility>
#include <vector>

#include "base/injected_bug.h"
#include "raft/replica.h"

namespace quorate::raft {

Status Replica::Campaign(Candidate candidate) {
  strand_.AssertCurrent();
  QUORATE_TRY(CheckRunning());
  Status flushed = FlushBurst();
  if (!FenceOnError(flushed)) {
    return flushed;
  }
  const bool is_first =
      candidate == Candidate::kCreator && node_->status().term == kBootstrapPosition.term;
  Status started = is_first ? node_->CampaignWithoutPreVote() : node_->Campaign();
  if (node_->poisoned()) {
    Fence(started.error());
  }
  ScheduleDrain();
  return started;
}

std::optional<Message> Replica::ForgetLeader(ReplicaId leader) {
  strand_.AssertCurrent();
  if (!running() || node_->status().leader != leader || leader == identity_.replica ||
      !FenceOnError(FlushBurst())) {
    return std::nullopt;
  }
  FenceOnError(node_->ForgetLeader());
  ScheduleDrain();
  return std::exchange(ignored_pre_vote_, std::nullopt);
}

Status Replica::TransferLeadership(ReplicaId to) {
  strand_.AssertCurrent();
  QUORATE_TRY(CheckRunning());
  Status flushed = FlushBurst();
  if (!FenceOnError(flushed)) {
    return flushed;
  }
  Status asked = node_->TransferLeader(to);
  if (node_->poisoned()) {
    Fence(asked.error());
  }
  ScheduleDrain();
  return asked;
}

void Replica::Resign() {
  strand_.AssertCurrent();
  if (!running() || !hand_over_.Resign()) {
    return;
  }
  logger_.Warn(
      "replica resigned: it stores and votes, and will not lead",
      {{"partition", PartitionOf(storage_id_).value}, {"replica", identity_.replica.value}});
  ScheduleDrain();
}

void Replica::HandOverLeadership() {
  const consensus::NodeStatus now = node_->status();
  if (now.role != consensus::Role::kLeader || now.transferee.value != 0) {
    return;
  }
  Result<std::vector<consensus::PeerProgress>> peers = node_->Progress();
  if (!peers) {
    FenceOnError(peers.error());
    return;
  }
  if (const auto next = hand_over_.Choose(*std::move(peers), identity_.replica)) {
    const Status ignored = TransferLeadership(*next);  // The next tick sees the result.
    static_cast<void>(ignored);
  }
}

// A sole voter need not wait for a timeout. The engine does not campaign while a committed change
// of the configuration is unapplied. To find such changes it reads all unapplied entries into
// memory, so wait until few are left.
bool Replica::CampaignIfAlone() {
  if (!running() || !campaign_at_start_ || members_.has_committed() || window_.holds_back()) {
    return false;
  }
  campaign_at_start_ = false;
  // A caller may have used Campaign() before. The engine refuses a second campaign until the first
  // entry of that term is on disk.
  const bool leads = node_->status().role == consensus::Role::kLeader;
  return members_.sole_voter() && !leads && FenceOnError(node_->Campaign());
}

Status Replica::NoteRole(const consensus::NodeStatus& now,
                         std::span<const consensus::EntryView> appended) {
  election_.Observe(now.term, now.leader != ReplicaId{});
  // The machine hears of a loss before it hears of a gain.
  switch (leadership_.Observe(now)) {
    case internal::Leadership::Change::kNone:
      break;
    case internal::Leadership::Change::kLost:
      LoseLeadership(now);
      break;
    case internal::Leadership::Change::kFollowing:
      window_.DeliverUpTo(now.commit);
      reads_.AskAgain();
      machine_->OnFollowing(now.term, now.leader);
      break;
  }
  if (running() && now.role == consensus::Role::kLeader && !leadership_.led()) {
    QUORATE_TRY(leadership_.Gain(now.term, appended));
    reads_.AskAgain();
  }
  AnnounceLeading();
  return Ok();
}

// Once the machine has the no-op.
void Replica::AnnounceLeading() {
  if (!running() || !leadership_.led() || leadership_.announced()) {
    return;
  }
  const internal::Leadership::Led led = *leadership_.led();
  if (window_.delivered() < led.no_op && !QUORATE_INJECTED(options_.testing, lead_without_fence)) {
    return;
  }
  leadership_.Announce();
  NoteWhetherAlone();
  counters_.leaderships.Add();
  machine_->OnLeading(led.term, led.no_op);
}

// Before this replica proposes a change of the configuration, ProposeConfChange() sets it to false.
void Replica::NoteWhetherAlone() {
  commits_alone_ = running() && members_.alone() && leadership_.announced() &&
                   members_.IsSettled(machine_applied_);
}

void Replica::LoseLeadership(const consensus::NodeStatus& now) {
  hand_over_.ForgetChosen();
  NoteWhetherAlone();
  if (!running()) {
    reads_.FailAll(Error(Code::kNotLeader, "leadership was lost"));
    return;
  }
  reads_.AskAgain();  // The next leader answers them.
  machine_->OnFollowing(now.term, now.leader);
}

}  // namespace quorate::raft
