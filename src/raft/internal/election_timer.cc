#include "raft/internal/election_timer.h"

#include <algorithm>
#include <utility>

namespace quorate::raft::internal {

// Pre-votes begin no term. So the wait does not grow while a majority is missing.
void ElectionTimer::Observe(Term term, bool has_leader) {
  const bool begins_term = term_ != Term{} && term != term_;
  if (begins_term || has_leader != has_leader_) {
    waited_ = 0;
    has_rival_ = false;
  }
  elections_ = has_leader ? 0 : elections_ + (begins_term ? 1 : 0);
  term_ = term;
  has_leader_ = has_leader;
}

void ElectionTimer::NoteRival() {
  if (!std::exchange(has_rival_, true)) {
    waited_ = 0;
  }
}

bool ElectionTimer::Waits(std::uint32_t round_ticks, std::uint32_t rank) const {
  constexpr std::uint32_t kDoublingsMax = 3;
  const std::uint32_t guessed =
      elections_ < 2 ? 0 : (election_ticks_ / 2) << std::min(elections_ - 2, kDoublingsMax);
  const std::uint64_t round = std::uint64_t{round_ticks} + guessed;
  const std::uint64_t for_votes = elections_ > 0 || has_rival_ ? round * 3 / 2 : 0;
  return !has_leader_ && waited_ < for_votes + rank * round;
}

}  // namespace quorate::raft::internal
