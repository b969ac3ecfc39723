// HeartbeatRepeater sends heartbeats on behalf of a replica whose strand is busy, for example while
// the Raft engine copies a large entry.
//
// It resends the replica's last heartbeats, or its last answer to a heartbeat. Resending is always
// safe, because a network may repeat any message: an old answer confirms no new read. The repeater
// gives up after some seconds, so that the group replaces a leader whose strand hangs. Safe from
// any thread.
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

  // Records a heartbeat, or an answer to a heartbeat, that the replica is sending.
  void Remember(const raft::Message& message, bool is_answer);
  // Is called before a tick is posted to the strand. Resends the messages if earlier ticks have not
  // run yet.
  void OnTickDue();
  // Is called when the strand runs a tick. After this call returns, no message is resent until the
  // strand is late again.
  void OnTickRun(ReplicaId leader);

 private:
  struct Last {
    raft::Message message;
    ReplicaId leader;  // The leader whose leadership the message asserts or confirms.
    int age_ticks = 0;
  };

  const std::function<void(raft::Message)> send_;
  Mutex mutex_;
  std::map<ReplicaId, Last> last_ QUORATE_GUARDED_BY(mutex_);  // The last message to each receiver.
  int late_ticks_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::cluster
