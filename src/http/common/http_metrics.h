// The metrics of connections and requests.
#pragma once

#include <string>

#include "env/metrics.h"
#include "http/transport/transport.h"

namespace quorate::http {

class HttpMetrics {
 public:
  // `metrics` outlives it.
  explicit HttpMetrics(env::Metrics& metrics);

  env::Gauge& connections;
  env::Counter& connections_refused;
  env::Counter& bytes_in;
  env::Counter& bytes_out;

  TransportDeps ForTransport(const env::Clock& clock, env::Logger& logger) const;
  void CountRequest(const std::string& kind, unsigned status);

 private:
  env::Metrics& metrics_;
};

}  // namespace quorate::http
