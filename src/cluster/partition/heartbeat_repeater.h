// HeartbeatRepeater speaks for a replica whose strand is busy, as it is while the engine copies a large entry.
//
// It sends the replica's last heartbeats, or its last answer to one, again. That is always safe, because a network may
// repeat any message: an old answer confirms no new read. It gives up after some seconds, so that the group replaces a
// leader whose strand hangs. Safe from any thread.
#pragma once

#include <functional>
#include <map>
#include <utility>

#include "base/ids.h"
#include "base/mutex.h"
#include "raft/transport.h"

namespace quorate::cluster {

class HeartbeatRepeater {
 public:
  // `send` must neither block nor call this object.
  explicit HeartbeatRepeater(std::function<void(raft::Message)> send) : send_(std::move(send)) {}

  // The replica sends this heartbeat, or this answer to one.
  void Remember(const raft::Message& message, bool is_answer);
  // A tick is about to be posted to the strand. Repeats the messages if earlier ticks have not run.
  void OnTickDue();
  // The strand runs a tick. No repetition is sent after this returns, until the strand is late again.
  void OnTickRun(ReplicaId leader);

 private:
  struct Last {
    raft::Message message;
    ReplicaId leader;  // That the message stands for.
    int age_ticks = 0;
  };

  const std::function<void(raft::Message)> send_;
  Mutex mutex_;
  std::map<ReplicaId, Last> last_ QUORATE_GUARDED_BY(mutex_);  // By the receiver.
  int late_ticks_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::cluster
