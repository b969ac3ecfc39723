// ConnectionGate sends GitLab's connections away while cluster::Membership::CheckContact() fails. GitLab keeps its connections,
// so a health check alone would not move them.
//
// The gate stays open while a push waits in quarantine here, because no other node can answer GitLab's calls about it.
// An unready node begins no push, so that time ends.
#pragma once

#include <atomic>

#include "cluster/membership.h"
#include "env/logger.h"
#include "env/thread.h"
#include "env/wait.h"
#include "gitlab/quarantines.h"
#include "net/listener.h"

namespace quorate::gitlab {

class ConnectionGate {
 public:
  // All outlive it.
  ConnectionGate(const cluster::Membership& membership, const Quarantines& quarantines,
                 env::Logger& logger)
      : membership_(membership), quarantines_(quarantines), logger_(logger) {}

  // Watches on a thread of its own, because a hung disk may take those of every pool.
  void Start(net::Listener& listener);
  // Before the listener is destroyed. Blocks briefly.
  void Stop();

  // Whether a new connection is served. Any thread.
  bool Admits() const;

 private:
  void Watch(net::Listener& listener);

  const cluster::Membership& membership_;
  const Quarantines& quarantines_;
  env::Logger& logger_;
  std::atomic<bool> is_unready_{false};
  env::Event stop_;
  env::Thread thread_;
};

}  // namespace quorate::gitlab
