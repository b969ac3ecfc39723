// The limits and timeouts of connections, and the metrics that connections count.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "base/network_range.h"
#include "env/clock.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "net/listener.h"
#include "peer/tls_context.h"

namespace quorate::http {

struct TransportOptions {
  net::ListenerOptions listener{};
  // Connections from these addresses may begin with a header of the PROXY protocol.
  std::vector<NetworkRange> proxy_protocol_from{};
  std::size_t header_bytes_max = 32 << 10;
  std::uint64_t drain_bytes_max = 64 << 20;          // The most that is read of an unneeded body.
  std::chrono::milliseconds idle_timeout{75'000};    // Between requests.
  std::chrono::milliseconds header_timeout{20'000};  // For a whole request header.
  std::chrono::milliseconds read_timeout{60'000};    // For the next bytes of a body.
  std::chrono::milliseconds write_timeout{120'000};  // For the client to take one piece.
  // A client that reads its answer or sends its body at less than this rate becomes overdue when it
  // is `pace_grace` late. It then loses its connection if another client needs its place.
  std::uint64_t pace_bytes_per_second_min = 2048;
  std::chrono::milliseconds pace_grace{60'000};
  // Between requests, and within a request header, a client is overdue after this time.
  std::chrono::milliseconds idle_grace{5'000};
  // Minimum rate of a request body. It applies after the server has waited `body_grace` for it.
  std::uint64_t body_bytes_per_second_min = 256;
  std::chrono::milliseconds body_grace{60'000};
};

struct TransportDeps {
  const env::Clock& clock;
  env::Logger& logger;
  env::Gauge& connections;
  env::Counter& connections_refused;
  env::Counter& bytes_in;
  env::Counter& bytes_out;
  // Returns what TLS connections begin with; null: no TLS.
  std::function<peer::TlsContext()> tls = {};
};

}  // namespace quorate::http
