// Frontend: what the handlers of HTTP requests share.
#pragma once

#include <atomic>
#include <cstdint>

#include "http/server.h"
#include "service/services.h"

namespace quorate::http {

class KeptConnections;

// Safe from any thread. Outlives all requests.
struct Frontend {
  const service::Services& services;
  const HttpOptions& options;
  const HttpDeps& deps;
  const std::atomic<std::uint16_t>& port;  // The listening port; 0 until it is known.
  KeptConnections& kept_connections;
};

}  // namespace quorate::http
