// ElectionTimer decides when a replica without a leader keeps ticks from its engine, so that it does not
// begin an election while a slow one can still succeed. The engine's own timeout follows after that.
//
// The wait is counted in rounds. A round is the measured time in which a majority stores something and
// answers. From the second election in a row it grows by itself, in case the measurement is too low.
// Voters wait one round longer for each voter before them, so that they do not divide the votes.
//
// A value type that counts time in ticks.
#pragma once

#include <cstdint>

#include "base/ids.h"

namespace quorate::raft::internal {

class ElectionTimer {
 public:
  explicit ElectionTimer(std::uint32_t election_ticks) : election_ticks_(election_ticks) {}

  // Call it at the start, and whenever one of the two may have changed.
  void Observe(Term term, bool has_leader);
  // Another replica may win the pre-vote. Counts once in a term: that replica may never hear an answer.
  void NoteRival();
  void Tick() { ++waited_; }

  // `rank` is the number of voters that go first.
  bool Waits(std::uint32_t round_ticks, std::uint32_t rank) const;

 private:
  std::uint32_t election_ticks_;
  Term term_;
  bool has_leader_ = false;
  bool has_rival_ = false;
  std::uint32_t elections_ = 0;  // Terms that have begun since a leader was known.
  std::uint64_t waited_ = 0;
};

}  // namespace quorate::raft::internal
