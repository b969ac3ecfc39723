#include "cluster/partition/pack_copies.h"

#include <utility>

namespace quorate::cluster {
namespace {

// So long any voter may turn out to be the leader. Then the transaction waits for one, with its own timeout.
constexpr int kLeaderlessTicksOfCopies = 50;

}  // namespace

PackCopies::PackCopies(const std::vector<ReplicaId>& asked, std::size_t needed,
                       Callback<Status> done)
    : awaited_(asked.begin(), asked.end()), needed_(needed), done_(std::move(done)) {
}

bool PackCopies::Tick(ReplicaId leader) {
  {
    const MutexLock lock(mutex_);
    leader_ = leader;
    leaderless_ticks_ = leader == ReplicaId{} ? leaderless_ticks_ + 1 : 0;
  }
  return FinishIfDecided();
}

void PackCopies::Answered(ReplicaId voter, const Status& taken) {
  {
    const MutexLock lock(mutex_);
    awaited_.erase(voter);
    if (!taken) {
      failed_.emplace(voter, taken);
    } else if (needed_ > 0) {
      --needed_;
    }
  }
  FinishIfDecided();
}

bool PackCopies::FinishIfDecided() {
  Status result;
  Callback<Status> done;
  {
    const MutexLock lock(mutex_);
    if (done_ == nullptr) {
      return true;
    }
    const bool awaits_leader =
        leader_ == ReplicaId{} ? !awaited_.empty() && leaderless_ticks_ < kLeaderlessTicksOfCopies
                               : awaited_.contains(leader_);
    if (failed_.contains(leader_)) {
      result = failed_.at(leader_);
    } else if (needed_ > awaited_.size()) {
      result = failed_.empty() ? Status(Error(Code::kUnavailable, "the voters are not known yet"))
                               : failed_.begin()->second;
    } else if (needed_ > 0 || awaits_leader) {
      return false;
    }
    done = std::exchange(done_, nullptr);
  }
  std::move(done)(std::move(result));
  return true;
}

}  // namespace quorate::cluster
