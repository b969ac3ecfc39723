#include "server/serve/join_addresses.h"

#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <memory>
#include <set>

#include "base/host_port.h"

namespace quorate::server {

std::vector<std::string> ResolveAll(const std::string& address) {
  const Result<HostPort> target = ParseHostPort(address);
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (!target || ::getaddrinfo(target->host.c_str(), nullptr, &hints, &found) != 0) {
    return {address};
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> first(found, &::freeaddrinfo);
  std::set<std::string> addresses;  // All nodes ask in the same order.
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    std::array<char, NI_MAXHOST> host{};
    if (::getnameinfo(one->ai_addr, one->ai_addrlen, host.data(), host.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0) {
      addresses.insert(JoinHostPort(host.data(), target->port));
    }
  }
  return addresses.empty() ? std::vector{address} : std::vector(addresses.begin(), addresses.end());
}

std::optional<std::string> FindOwnEntry(
    const std::vector<std::string>& join, std::uint16_t port, const std::vector<std::string>& own,
    const std::function<std::vector<std::string>(const std::string&)>& resolve) {
  // Debian resolves the name of the machine to 127.0.1.1.
  const auto is_here = [&own](const std::string& address) {
    const Result<HostPort> parsed = ParseHostPort(address);
    return parsed && (parsed->IsLoopback() || std::ranges::count(own, parsed->host) > 0);
  };
  std::optional<std::string> among_several;
  for (const std::string& entry : join) {
    const Result<HostPort> named = ParseHostPort(entry);
    if (!named || named->port != port || named->IsLoopback()) {
      continue;
    }
    const std::vector<std::string> addresses = resolve(entry);
    if (std::ranges::all_of(addresses, is_here)) {
      return entry;
    }
    for (const std::string& address : addresses) {
      if (!among_several && is_here(address) && !ParseHostPort(address)->IsLoopback()) {
        among_several = address;
      }
    }
  }
  return among_several;
}

}  // namespace quorate::server
