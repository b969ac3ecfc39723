// Listener: owns the network threads, the listening socket and the open connections.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "base/callback.h"
#include "base/result.h"
#include "http/internal/exchange.h"
#include "http/internal/transport.h"

namespace quorate::http {

// Safe from any thread except its own.
class Listener {
 public:
  // Listens when it returns. `deps` outlives the listener. `handler` runs on its threads and must
  // not block.
  //   kInvalidArgument  `options.host` is not a numeric address
  //   kUnavailable      the address is in use, or cannot be listened on
  static Result<std::unique_ptr<Listener>> Start(TransportOptions options,
                                                 const TransportDeps& deps, Handler handler);
  // Stops at once if Stop() was not called.
  ~Listener();

  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  std::uint16_t port() const;

  // Refuses new connections, closes idle ones, and lets running requests finish. After `drain` it
  // calls `give_up`, which answers whatever the remaining requests wait for. Soon after, it closes
  // their connections, so that no client can delay the stop, and waits for their handlers. Blocks.
  void Stop(std::chrono::milliseconds drain, Callback<> give_up);

 private:
  class Impl;
  explicit Listener(std::shared_ptr<Impl> impl);

  std::shared_ptr<Impl> impl_;
};

// How the history calls a client of the socket.
std::string NameOfAccount(uid_t uid);

}  // namespace quorate::http
