// ClientPool makes calls to other servers, over one lasting connection to each.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "env/clock.h"
#include "grpc/call.h"
#include "grpc/link.h"
#include "net/side_tasks.h"

namespace quorate::grpc {

struct Endpoint {
  std::string address;        // HOST:PORT, or the absolute path of a Unix socket.
  std::string certificate{};  // Its fingerprint (peer/tls_context.h). Empty: none is known.
  bool checks_name = false;   // TLS with a certificate of an authority that the system trusts.

  bool has_tls() const { return checks_name || !certificate.empty(); }

  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

// Belongs to one strand. REQUIRES: Close() was awaited before it is destroyed.
class ClientPool {
 public:
  // `clock` outlives it.
  ClientPool(const asio::any_io_executor& executor, const env::Clock& clock)
      : executor_(executor), clock_(clock), tasks_(executor) {}

  // Connects in the background if necessary. If that fails, the call ends without a status.
  std::shared_ptr<Call> Start(const Endpoint& endpoint, std::string_view method, Metadata metadata);
  // The same over a multiplexed connection of its own, which ends with the call. The server may open one pipe.
  std::shared_ptr<Call> StartWithPipe(const Endpoint& endpoint, std::string_view method,
                                      Metadata metadata);
  // Ends all calls to a server that may have gone without closing its connection.
  void Disconnect(const Endpoint& endpoint);
  Awaitable<void> Close();

 private:
  struct Entry {
    Endpoint endpoint;
    std::shared_ptr<Link> link;
  };

  std::shared_ptr<Link> Open(const Endpoint& endpoint, bool multiplexed);

  const asio::any_io_executor executor_;
  const env::Clock& clock_;
  std::vector<Entry> links_;  // The newest last.
  net::SideTasks tasks_;
};

}  // namespace quorate::grpc
