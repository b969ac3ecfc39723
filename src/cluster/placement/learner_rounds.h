// LearnerRounds finds the learners of one group that keep up with its leader, although they never have the whole log.
//
// A learner gets a large pack only after the voters have it, and drops entries while it waits for the pack. Under steady
// large pushes it is therefore nearly always some entries behind, and the engine probes it instead of streaming to it. So its
// progress is judged in rounds: a round ends when the learner has what the
// leader had at its beginning. A learner that is stuck ends no round, and one that is too slow needs longer for each.
//
// The class does no I/O.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <vector>

#include "base/ids.h"
#include "consensus/raw_node.h"

namespace quorate::cluster {

// A member that lacks at most this many entries gets them with the next message or two.
inline constexpr std::uint64_t kEntriesBehindMax = 100;

class LearnerRounds {
 public:
  // A learner counts as keeping up for this long after a round that took no longer than this, or
  // that left it only a few entries behind.
  static constexpr std::chrono::seconds kShortRound{5};

  // Takes the leader's state at the monotonic time `now`, and returns the learners that keep up.
  std::vector<ReplicaId> Note(std::chrono::nanoseconds now, Lsn last,
                              const std::vector<consensus::PeerProgress>& progress);

 private:
  struct Round {
    Lsn goal{};
    std::chrono::nanoseconds began{};
    bool follows_good_one = false;
  };

  std::map<ReplicaId, Round> rounds_;
};

}  // namespace quorate::cluster
