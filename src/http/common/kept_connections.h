// KeptConnections holds the idle connections to other nodes, for the next forwarded requests.
//
// No operation waits on an idle connection, so any strand may take it, and it delays no stop of either node.
//
// Safe from any thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <list>
#include <optional>
#include <string>

#include "base/mutex.h"
#include "env/clock.h"
#include "net/stream.h"

namespace quorate::http {

class KeptConnections {
 public:
  // To all nodes together. Beyond that the oldest one is closed.
  static constexpr std::size_t kCountMax = 64;
  // An older one is not used, because a firewall may have forgotten it.
  static constexpr std::chrono::seconds kIdleMax{60};

  explicit KeptConnections(const env::Clock& clock) : clock_(clock) {}

  // `server` names the address and the certificate. The other side may be closing the connection just now.
  std::optional<net::Stream> Take(const std::string& server);
  void Put(std::string server, net::Stream stream);
  void Drop(const std::string& server);
  // Closes all, also later ones. REQUIRES: called while the listener exists on whose threads they were opened.
  void Stop();

 private:
  struct Idle {
    std::string server;
    net::Stream stream;
    std::chrono::nanoseconds since;
  };

  const env::Clock& clock_;
  Mutex mutex_;
  std::list<Idle> idle_ QUORATE_GUARDED_BY(mutex_);  // The newest first.
  bool stopped_ QUORATE_GUARDED_BY(mutex_) = false;
};

}  // namespace quorate::http
