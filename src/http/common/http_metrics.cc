#include "http/common/http_metrics.h"

namespace quorate::http {

HttpMetrics::HttpMetrics(env::Metrics& metrics)
    : connections(metrics.GetGauge("quorate_http_connections", "Open client connections", {})),
      connections_refused(metrics.GetCounter("quorate_http_connections_refused_total",
                                             "Connections refused at the limit", {})),
      bytes_in(metrics.GetCounter("quorate_http_received_bytes_total", "Body bytes received", {})),
      bytes_out(metrics.GetCounter("quorate_http_sent_bytes_total", "Response bytes sent", {})),
      metrics_(metrics) {
}

void HttpMetrics::CountRequest(const std::string& kind, unsigned status) {
  metrics_
      .GetCounter("quorate_http_requests_total", "Requests by service and status",
                  {{"service", kind}, {"status", std::to_string(status)}})
      .Add();
}

TransportDeps HttpMetrics::ForTransport(const env::Clock& clock, env::Logger& logger) const {
  return {.clock = clock,
          .logger = logger,
          .connections = connections,
          .connections_refused = connections_refused,
          .bytes_in = bytes_in,
          .bytes_out = bytes_out};
}

}  // namespace quorate::http
