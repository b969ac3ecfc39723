#include "http/common/client_address.h"

#include <algorithm>

namespace quorate::http {

std::string_view WithoutPort(std::string_view hop) {
  if (hop.starts_with('[')) {
    return hop.substr(1, hop.find(']') - 1);
  }
  return std::ranges::count(hop, ':') == 1 ? hop.substr(0, hop.find(':')) : hop;
}

std::string ClientAddress(std::string peer, std::string_view forwarded_for,
                          std::span<const NetworkRange> proxies) {
  constexpr std::string_view kSeparators = ", \t";
  const auto has_peer = [&peer](const NetworkRange& range) { return range.Contains(peer); };
  while (std::ranges::any_of(proxies, has_peer)) {
    forwarded_for = forwarded_for.substr(0, forwarded_for.find_last_not_of(kSeparators) + 1);
    const std::size_t begin = forwarded_for.find_last_of(kSeparators) + 1;
    const std::string_view hop = WithoutPort(forwarded_for.substr(begin));
    if (hop.contains('/') || !NetworkRange::Parse(hop)) {
      break;
    }
    peer = hop;
    forwarded_for = forwarded_for.substr(0, begin);
  }
  return peer;
}

}  // namespace quorate::http
