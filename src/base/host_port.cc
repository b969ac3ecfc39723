#include "base/host_port.h"

#include <fmt/format.h>

#include <charconv>

namespace quorate {

bool HostPort::IsLoopback() const {
  // A name such as 127.example.org can lead anywhere.
  const bool is_numeric = host.find_first_not_of("0123456789.") == std::string::npos;
  return (is_numeric && host.starts_with("127.")) || host == "::1" || host == "localhost";
}

std::string JoinHostPort(std::string_view host, std::uint16_t port) {
  const bool v6 = host.contains(':');
  return v6 ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
}

Result<HostPort> ParseHostPort(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  const Error bad(Code::kInvalidArgument,
                  fmt::format("'{}' is not HOST:PORT, such as 127.0.0.1:7080 or [::1]:7080", text));
  if (colon == std::string_view::npos || colon == 0) {
    return bad;
  }
  HostPort result;
  std::string_view host = text.substr(0, colon);
  const std::string_view port = text.substr(colon + 1);
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), result.port);
  if (port.empty() || error != std::errc() || end != port.data() + port.size()) {
    return bad;
  }
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  } else if (host.contains(':')) {
    return bad;  // An IPv6 address without brackets is ambiguous.
  }
  result.host = host;
  return result;
}

}  // namespace quorate
