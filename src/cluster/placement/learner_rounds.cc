#include "cluster/placement/learner_rounds.h"

#include <utility>

namespace quorate::cluster {

std::vector<ReplicaId> LearnerRounds::Note(std::chrono::nanoseconds now, Lsn last,
                                           const std::vector<consensus::PeerProgress>& progress) {
  const std::map<ReplicaId, Round> before = std::exchange(rounds_, {});
  std::vector<ReplicaId> keep_up;
  for (const consensus::PeerProgress& peer : progress) {
    if (!peer.learner) {
      continue;
    }
    Round round{.goal = last, .began = now};
    if (const auto running = before.find(peer.id); running != before.end()) {
      if (peer.matched < running->second.goal) {
        round = running->second;
      } else {
        round.follows_good_one = now - running->second.began <= kShortRound ||
                                 peer.matched.value + kEntriesBehindMax >= last.value;
      }
    }
    if (round.follows_good_one && now - round.began <= kShortRound) {
      keep_up.push_back(peer.id);
    }
    rounds_.emplace(peer.id, round);
  }
  return keep_up;
}

}  // namespace quorate::cluster
