// Connection: what a Listener needs of the connections of any protocol.
#pragma once

#include <string>

#include "net/asio.h"
#include "net/client.h"

namespace quorate::net {

// Who has connected.
struct Peer {
  std::string address;  // Without a port. "socket" for the Unix socket.
  std::string name;     // For the log: with the port.
  // The name of the account behind a Unix socket.
  std::string account{};
  // That account speaks for others: it has checked their keys. Otherwise it may do everything.
  bool is_ssh = false;
};

// All functions run on executor(), except those marked "any thread".
class Connection {
 public:
  virtual ~Connection() = default;

  virtual asio::any_io_executor executor() = 0;
  // Closes the connection when another client needs its place.
  virtual Client& client() = 0;

  // Serves requests until the client leaves, a limit is reached, or Drain() is called.
  virtual Awaitable<void> Run() = 0;
  // Reports to the client that too many connections are open, and closes.
  virtual Awaitable<void> Refuse() = 0;

  // Any thread. Closes the connection after the current request, or at once if it is idle.
  virtual void Drain() = 0;
  // Any thread. Closes the connection at once.
  virtual void Abort() = 0;
};

}  // namespace quorate::net
