// Network addresses as people write them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate {

// A host and a port, as in "127.0.0.1:7080" or "[::1]:7080".
struct HostPort {
  std::string host;
  std::uint16_t port = 0;

  // Whether only this machine can connect: 127.0.0.0/8, ::1, localhost.
  bool IsLoopback() const;
  // Whether it stands for all addresses of a machine: 0.0.0.0 or ::.
  bool IsWildcard() const { return host == "0.0.0.0" || host == "::"; }
};
Result<HostPort> ParseHostPort(std::string_view text);
// "HOST:PORT", with brackets around an IPv6 address.
std::string JoinHostPort(std::string_view host, std::uint16_t port);

}  // namespace quorate
