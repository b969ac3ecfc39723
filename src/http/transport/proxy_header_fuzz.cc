// A reader that takes only the bytes for which ParseProxyHeader() asks gets the same result as one that has
// the whole input. It never reads beyond the header, and never gets a loopback address.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "http/transport/proxy_header.h"

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using quorate::http::ParseProxyHeader;
  using quorate::http::ProxyHeader;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  std::string_view read;
  ProxyHeader header = ParseProxyHeader(read);
  while (header.state == ProxyHeader::State::kIncomplete && read.size() < input.size()) {
    QUORATE_CHECK(header.size > read.size() && header.size <= quorate::http::kProxyHeaderBytesMax);
    read = input.substr(0, header.size);
    header = ParseProxyHeader(read);
  }
  const ProxyHeader whole = ParseProxyHeader(input);
  QUORATE_CHECK(header.state == whole.state && header.size == whole.size);
  QUORATE_CHECK(header.state != ProxyHeader::State::kComplete || header.size == read.size());
  QUORATE_CHECK(header.client.has_value() == whole.client.has_value());
  QUORATE_CHECK(!header.client || !header.client->IsLoopback());
  return 0;
}
