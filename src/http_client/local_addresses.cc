#include "http_client/local_addresses.h"

#include <ifaddrs.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <system_error>

#include "base/network_range.h"
#include "http_client/internal/address_text.h"

namespace quorate::http_client {
namespace {

constexpr std::array kMulticastRanges = {"224.0.0.0/4", "255.255.255.255", "ff00::/8"};
// A connection to an unspecified address reaches loopback. 240.0.0.0/4 is reserved.
constexpr std::array kLocalRanges = {"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "240.0.0.0/4",
                                     "::",        "::1",         "fe80::/10"};

template <class Ranges>
bool IsInAny(std::string_view address, const Ranges& ranges) {
  return std::ranges::any_of(ranges, [address](std::string_view text) {
    const Result<NetworkRange> range = NetworkRange::Parse(text);
    return range && range->Contains(address);
  });
}

}  // namespace

bool IsMulticast(std::string_view address) {
  return IsInAny(address, kMulticastRanges);
}

bool IsLocal(std::string_view address, const std::vector<std::string>& own) {
  return IsMulticast(address) || IsInAny(address, kLocalRanges) || IsInAny(address, own);
}

Result<std::vector<std::string>> OwnAddresses() {
  std::vector<std::string> addresses;
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) {
    const int failure = errno;
    if (failure == EAFNOSUPPORT) {
      return addresses;
    }
    return Error(Code::kUnavailable, "cannot list the addresses of this machine: " +
                                         std::generic_category().message(failure));
  }
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owned(first, ::freeifaddrs);
  for (const ifaddrs* entry = first; entry != nullptr; entry = entry->ifa_next) {
    if (std::string text = internal::AddressText(entry->ifa_addr); !text.empty()) {
      addresses.push_back(std::move(text));
    }
  }
  return addresses;
}

}  // namespace quorate::http_client
