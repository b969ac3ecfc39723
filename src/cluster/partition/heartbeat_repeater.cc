#include "cluster/partition/heartbeat_repeater.h"

namespace quorate::cluster {
namespace {

constexpr int kTicksPerRepetition = 2;
constexpr int kRepeatedTicksMax = 60;
constexpr int kRememberedTicksMax = 50;  // Then the receiver is no member any more.

}  // namespace

void HeartbeatRepeater::Remember(const raft::Message& message, bool is_answer) {
  const MutexLock lock(mutex_);
  Last& last = last_[message.to];
  last.message = message;
  last.leader = is_answer ? message.to : message.from;
  last.age_ticks = 0;
}

void HeartbeatRepeater::OnTickDue() {
  const MutexLock lock(mutex_);
  if (late_ticks_ >= kRepeatedTicksMax || ++late_ticks_ % kTicksPerRepetition != 0) {
    return;
  }
  for (const auto& [to, last] : last_) {
    send_(last.message);
  }
}

void HeartbeatRepeater::OnTickRun(ReplicaId leader) {
  const MutexLock lock(mutex_);
  // Ticks that have queued up count as one: the replica has had no turn to send in between.
  const int passed = std::exchange(late_ticks_, 0) > 0 ? 1 : 0;
  for (auto& [to, last] : last_) {
    last.age_ticks += passed;
  }
  std::erase_if(last_, [leader](const auto& item) {
    return item.second.leader != leader || item.second.age_ticks > kRememberedTicksMax;
  });
}

}  // namespace quorate::cluster
