// How time passes for a Replica. The engine has one fixed timeout. The replica lengthens it by keeping ticks
// from the engine, which is safe because no rule of Raft depends on time.
#include <algorithm>
#include <vector>

#include "base/injected_bug.h"
#include "raft/replica.h"

namespace quorate::raft {
namespace {

// For so many election timeouts a leader waits for connected members. A delay that has just begun is not measured yet.
constexpr std::uint32_t kTimeoutsForConnected = 3;

template <class Counts>
bool HasMajority(const consensus::ConfState& members, const Counts& counts) {
  const auto has = [&counts](const std::vector<ReplicaId>& voters) {
    return voters.empty() || 2 * std::ranges::count_if(voters, counts) > std::ssize(voters);
  };
  return has(members.voters) && has(members.voters_outgoing);
}

}  // namespace

void Replica::Tick(Delays delays) {
  strand_.AssertCurrent();
  round_ticks_ = delays.round_ticks;
  if (!running() || !FenceOnError(FlushBurst()) || !FenceOnError(TickEngine())) {
    return;
  }
  ++ticks_;
  if (persists_.vote_is_durable()) {  // Only then has the vote, or the request for votes, left.
    election_.Tick();
  }
  reads_.Tick(delays.extra_read_ticks);
  hand_over_.Tick();
  RepeatOffers();
  ScheduleDrain();
}

Status Replica::TickEngine() {
  if (LeaderWaits()) {
    return overtime_ticks_++ % options_.heartbeat_ticks == 0 ? node_->Ping() : Ok();
  }
  overtime_ticks_ = 0;
  return AwaitsElection() ? Ok() : node_->Tick();
}

// At the last tick of a timeout, the engine gives up a transfer, and steps down unless a majority has answered.
bool Replica::LeaderWaits() {
  const consensus::NodeStatus now = node_->status();
  if (now.role != consensus::Role::kLeader ||
      now.election_elapsed_ticks + 1 < options_.election_ticks ||
      QUORATE_INJECTED(options_.testing, fixed_timeouts)) {
    return false;
  }
  // The successor needs one round for the last entries, and one to ask for votes.
  if (now.transferee != ReplicaId{} && Reaches(now.transferee) &&
      overtime_ticks_ < 2 * round_ticks_) {
    return true;
  }
  const std::vector<consensus::PeerProgress> peers = Progress();
  const auto has_answered = [&](ReplicaId voter) {
    const auto peer = std::ranges::find(peers, voter, &consensus::PeerProgress::id);
    return voter == now.id || (peer != peers.end() && peer->recent_active);
  };
  const auto is_connected = [&](ReplicaId voter) { return voter == now.id || Reaches(voter); };
  return overtime_ticks_ < kTimeoutsForConnected * options_.election_ticks + round_ticks_ &&
         !HasMajority(members_.conf(), has_answered) && HasMajority(members_.conf(), is_connected);
}

bool Replica::AwaitsElection() const {
  strand_.AssertCurrent();
  if (!running() || node_->status().leader != ReplicaId{} ||
      QUORATE_INJECTED(options_.testing, fixed_timeouts)) {
    return false;
  }
  const ReplicaId self = identity_.replica;
  const auto rank = std::ranges::count_if(
      members_.conf().voters, [&](ReplicaId voter) { return voter < self && Reaches(voter); });
  return !persists_.vote_is_durable() ||
         election_.Waits(round_ticks_, static_cast<std::uint32_t>(rank));
}

}  // namespace quorate::raft
