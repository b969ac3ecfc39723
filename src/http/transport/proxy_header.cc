#include "http/transport/proxy_header.h"

#include <arpa/inet.h>

#include <array>
#include <charconv>
#include <string>
#include <utility>
#include <vector>

namespace quorate::http {
namespace {

constexpr std::string_view kProxyTextSignature = "PROXY ";
constexpr std::string_view kProxyBinarySignature("\r\n\r\n\0\r\nQUIT\n", 12);

ProxyHeader MalformedProxyHeader() {
  return {.state = ProxyHeader::State::kMalformed};
}

ProxyHeader IncompleteProxyHeader(std::size_t size) {
  return {.state = ProxyHeader::State::kIncomplete, .size = size};
}

ProxyHeader ProxyHeaderWithoutClient(std::size_t size) {
  return {.state = ProxyHeader::State::kComplete, .size = size};
}

// `address` has 4 or 16 bytes.
ProxyHeader ProxyHeaderWithClient(std::size_t size, std::string_view address, std::uint16_t port) {
  constexpr std::string_view kMappedIpv4("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);
  if (address.starts_with(kMappedIpv4)) {
    address.remove_prefix(kMappedIpv4.size());
  }
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(address.size() == 4 ? AF_INET : AF_INET6, address.data(), text.data(), text.size());
  ProxyHeader header = ProxyHeaderWithoutClient(size);
  if (HostPort client{.host = text.data(), .port = port}; !client.IsLoopback()) {
    header.client = std::move(client);
  }
  return header;
}

std::optional<std::string> ParseProxiedAddress(std::string_view text, bool is_ipv4) {
  std::string address(is_ipv4 ? 4 : 16, '\0');
  const bool is_valid =
      !text.contains('\0') &&
      ::inet_pton(is_ipv4 ? AF_INET : AF_INET6, std::string(text).c_str(), address.data()) == 1;
  return is_valid ? std::optional(std::move(address)) : std::nullopt;
}

std::optional<std::uint16_t> ParseProxiedPort(std::string_view text) {
  std::uint16_t port = 0;
  const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), port);
  return failed == std::errc() && end == text.data() + text.size() ? std::optional(port)
                                                                   : std::nullopt;
}

std::vector<std::string_view> WordsOfProxyLine(std::string_view line) {
  std::vector<std::string_view> words;
  for (std::size_t begin = 0; begin <= line.size(); begin += words.back().size() + 1) {
    words.push_back(line.substr(begin, line.find(' ', begin) - begin));
  }
  return words;
}

// Version 1: "PROXY TCP4 SOURCE DESTINATION SOURCE_PORT DESTINATION_PORT\r\n".
ProxyHeader ParseProxyLine(std::string_view bytes) {
  constexpr std::size_t kLineBytesMax = 107;
  bytes = bytes.substr(0, kLineBytesMax);
  const std::size_t end = bytes.find("\r\n");
  if (end == std::string_view::npos) {
    const std::size_t least = bytes.size() + (bytes.ends_with('\r') ? 1 : 2);
    return least > kLineBytesMax ? MalformedProxyHeader() : IncompleteProxyHeader(least);
  }
  const std::vector<std::string_view> words = WordsOfProxyLine(bytes.substr(0, end));
  if (words[1] == "UNKNOWN") {
    return ProxyHeaderWithoutClient(end + 2);
  }
  const bool is_ipv4 = words[1] == "TCP4";
  if (words.size() != 6 || (!is_ipv4 && words[1] != "TCP6")) {
    return MalformedProxyHeader();
  }
  const std::optional<std::string> address = ParseProxiedAddress(words[2], is_ipv4);
  const std::optional<std::uint16_t> port = ParseProxiedPort(words[4]);
  if (!address || !port || !ParseProxiedAddress(words[3], is_ipv4) || !ParseProxiedPort(words[5])) {
    return MalformedProxyHeader();
  }
  return ProxyHeaderWithClient(end + 2, *address, *port);
}

std::uint16_t ProxyNumberAt(std::string_view bytes, std::size_t at) {
  return static_cast<std::uint16_t>(static_cast<unsigned char>(bytes[at]) << 8 |
                                    static_cast<unsigned char>(bytes[at + 1]));
}

// Version 2: the signature, a command, a protocol, and the size of the rest. The rest has both addresses,
// both ports, and extensions, which are skipped.
ProxyHeader ParseProxyBlock(std::string_view bytes) {
  constexpr std::size_t kFixedBytes = 16;
  constexpr char kLocal = 0x20;
  constexpr char kProxy = 0x21;
  constexpr char kTcp4 = 0x11;
  constexpr char kTcp6 = 0x21;
  if (bytes.size() < kFixedBytes) {
    return IncompleteProxyHeader(kFixedBytes);
  }
  const char command = bytes[12];
  const char protocol = bytes[13];
  const std::size_t size = kFixedBytes + ProxyNumberAt(bytes, 14);
  if ((command != kLocal && command != kProxy) || size > kProxyHeaderBytesMax) {
    return MalformedProxyHeader();
  }
  if (bytes.size() < size) {
    return IncompleteProxyHeader(size);
  }
  if (command == kLocal || (protocol != kTcp4 && protocol != kTcp6)) {
    return ProxyHeaderWithoutClient(size);
  }
  const std::size_t address_bytes = protocol == kTcp4 ? 4 : 16;
  const std::size_t ports = kFixedBytes + 2 * address_bytes;
  return size < ports + 4 ? MalformedProxyHeader()
                          : ProxyHeaderWithClient(size, bytes.substr(kFixedBytes, address_bytes),
                                                  ProxyNumberAt(bytes, ports));
}

}  // namespace

ProxyHeader ParseProxyHeader(std::string_view bytes) {
  if (bytes.starts_with(kProxyTextSignature)) {
    return ParseProxyLine(bytes);
  }
  if (kProxyTextSignature.starts_with(bytes)) {
    return IncompleteProxyHeader(kProxyTextSignature.size());
  }
  if (kProxyBinarySignature.starts_with(bytes.substr(0, kProxyBinarySignature.size()))) {
    return ParseProxyBlock(bytes);
  }
  return {.state = ProxyHeader::State::kAbsent};
}

}  // namespace quorate::http
