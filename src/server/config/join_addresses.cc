#include "server/config/join_addresses.h"

#include <algorithm>
#include <chrono>
#include <set>

#include "base/host_port.h"
#include "peer/resolver.h"

namespace quorate::server {
namespace {

constexpr std::chrono::seconds kJoinLookUpMax{5};

// All nodes ask in the same order.
std::vector<std::string> SortedWithPort(const peer::IpAddresses& hosts, std::uint16_t port) {
  std::set<std::string> addresses;
  for (const auto& host : hosts) {
    addresses.insert(JoinHostPort(host.to_string(), port));
  }
  return {addresses.begin(), addresses.end()};
}

}  // namespace

std::vector<std::string> ResolveAll(const std::string& address) {
  const Result<HostPort> target = ParseHostPort(address);
  if (!target) {
    return {address};
  }
  const Result<peer::Endpoints> found =
      peer::Resolver::OfProcess().ResolveWithin(*target, kJoinLookUpMax);
  if (!found) {
    return {address};
  }
  peer::IpAddresses hosts;
  for (const auto& endpoint : *found) {
    hosts.push_back(endpoint.address());
  }
  return SortedWithPort(hosts, target->port);
}

std::vector<std::string> ResolveAllNow(const std::string& address) {
  const Result<HostPort> target = ParseHostPort(address);
  if (!target) {
    return {address};
  }
  const Result<peer::IpAddresses> found = peer::LookUpHost(target->host);
  return found ? SortedWithPort(*found, target->port) : std::vector{address};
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
