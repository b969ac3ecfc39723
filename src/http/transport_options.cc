#include "http/transport_options.h"

#include "env/posix/resources.h"

namespace quorate::http {

TransportOptions TransportOptionsOf(const HttpOptions& options) {
  TransportOptions transport;
  transport.listener.host = options.host;
  transport.listener.port = options.port;
  transport.listener.socket = options.socket;
  transport.listener.ssh_socket = options.ssh_socket;
  transport.listener.ssh_account = options.ssh_account;
  transport.listener.threads = options.threads > 0 ? options.threads : env::UsableProcessors();
  transport.listener.connections_max = options.connections_max;
  transport.listener.threads_name = "http";
  transport.proxy_protocol_from = options.proxy_protocol_from;
  transport.drain_bytes_max = options.drain_bytes_max;
  transport.idle_timeout = options.idle_timeout;
  transport.header_timeout = options.header_timeout;
  transport.read_timeout = options.read_timeout;
  transport.body_grace = options.read_timeout;
  transport.write_timeout = options.write_timeout;
  transport.pace_grace = options.slow_client_grace;
  return transport;
}

}  // namespace quorate::http
