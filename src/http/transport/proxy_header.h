// Parses the header with which a load balancer names its client: the PROXY protocol, versions 1 and 2. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/host_port.h"

namespace quorate::http {

inline constexpr std::size_t kProxyHeaderBytesMax = 4096;

struct ProxyHeader {
  enum class State : std::uint8_t { kIncomplete, kAbsent, kMalformed, kComplete };

  State state;
  // kComplete: the size of the header. kIncomplete: a size that it has at least, and that is more than
  // has arrived. A reader that stops there takes no byte of the TLS handshake after the header.
  std::size_t size = 0;
  // Nothing if the header names no TCP client. A loopback address counts as none, because it would
  // give the client the rights of the server's own machine.
  std::optional<HostPort> client{};
};

// `bytes` are the first bytes of a connection.
ProxyHeader ParseProxyHeader(std::string_view bytes);

}  // namespace quorate::http
