// Listen() serves gRPC. One strand owns a connection and all its calls.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string_view>

#include "base/result.h"
#include "grpc/call.h"
#include "grpc/client_pool.h"
#include "net/listener.h"
#include "peer/tls_context.h"

namespace quorate::grpc {

// Valid until the handler has ended.
struct ServerCall {
  Call& call;
  std::string_view method;  // "/package.Service/Name"
  const net::Peer& peer;
  ClientPool& others;  // Its connections last as long as that of the call.
};

// Runs on the strand of the connection, and must not block.
using Handler = std::function<Awaitable<CallStatus>(const ServerCall&)>;

struct ServerOptions {
  net::ListenerOptions listener{};
  CallLimits limits{};
  std::chrono::milliseconds handshake_max{20'000};
  // For TCP connections. No other server may use these contexts. Null: no TLS.
  std::function<peer::TlsContext()> tls{};
  // While it returns false, new connections are closed before their first byte. Any thread; must not block.
  std::function<bool()> admits = [] { return true; };
};

// Fails like net::Listener::Start(). When the listener drains its connections, they send GOAWAY.
Result<std::unique_ptr<net::Listener>> Listen(ServerOptions options, const net::ListenerDeps& deps,
                                              Handler handler);

}  // namespace quorate::grpc
