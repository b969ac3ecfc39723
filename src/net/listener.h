// Listener: owns the network threads, the listening socket and the open connections.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/callback.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "net/connection.h"
#include "net/stream.h"

namespace quorate::net {

struct ListenerOptions {
  std::string host = "127.0.0.1";  // A numeric address. Empty: only sockets.
  std::uint16_t port = 0;          // 0 picks a free one.
  std::string socket{};            // The path of a Unix socket for administrators; empty: none.
  bool socket_is_open =
      false;  // Any account may connect, because the protocol checks a credential.
  // The same for the program that sshd runs as this account.
  std::string ssh_socket{};
  std::string ssh_account{};
  int threads = 1;
  std::string threads_name = "net";
  std::size_t connections_max = 1024;  // Further ones get Connection::Refuse().
};

// All outlive the listener.
struct ListenerDeps {
  const env::Clock& clock;
  env::Logger& logger;
  env::Gauge& connections;
  env::Counter& connections_refused;
};

// Runs on the network threads and must not block.
using MakeConnection = std::function<std::shared_ptr<Connection>(Stream stream, Peer peer)>;

// Safe from any thread except its own.
class Listener {
 public:
  // Listens when it returns.
  //   kInvalidArgument  `options.host` is not a numeric address
  //   kUnavailable      the address is in use, or cannot be listened on
  static Result<std::unique_ptr<Listener>> Start(ListenerOptions options, const ListenerDeps& deps,
                                                 MakeConnection make_connection);
  // Stops at once if Stop() was not called.
  ~Listener();

  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  std::uint16_t port() const;

  // Calls Connection::Drain() of those that are open now, and continues to listen.
  void DrainConnections();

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

}  // namespace quorate::net
