#include "http/transport/proxy_header.h"

#include <gtest/gtest.h>

#include <string>

#include "base/bytes.h"

namespace quorate::http {
namespace {

// Returns the client, or the state.
std::string ProxiedClientIn(const std::string& bytes) {
  const ProxyHeader header = ParseProxyHeader(bytes);
  switch (header.state) {
    case ProxyHeader::State::kIncomplete:
      return "incomplete";
    case ProxyHeader::State::kAbsent:
      return "absent";
    case ProxyHeader::State::kMalformed:
      return "malformed";
    case ProxyHeader::State::kComplete:
      break;
  }
  EXPECT_EQ(header.size, bytes.size());
  return header.client ? JoinHostPort(header.client->host, header.client->port) : "none";
}

std::string BinaryProxyHeader(const std::string& hex) {
  return HexDecode("0d0a0d0a000d0a515549540a" + hex).value();
}

TEST(ProxyHeaderTest, Version1NamesTheClient) {
  EXPECT_EQ(ProxiedClientIn("PROXY TCP4 192.0.2.1 192.0.2.2 4711 443\r\n"), "192.0.2.1:4711");
  EXPECT_EQ(ProxiedClientIn("PROXY TCP6 2001:DB8:0::1 ::2 1 443\r\n"), "[2001:db8::1]:1");
  EXPECT_EQ(ProxiedClientIn("PROXY TCP6 ::ffff:192.0.2.1 ::2 1 443\r\n"), "192.0.2.1:1");
  EXPECT_EQ(ProxiedClientIn("PROXY UNKNOWN anything\r\n"), "none");
}

TEST(ProxyHeaderTest, Version2NamesTheClient) {
  const std::string ipv4 = "c0000201c0000202126701bb";
  const std::string ipv6 = "20010db8000000000000000000000001";
  EXPECT_EQ(ProxiedClientIn(BinaryProxyHeader("2111000c" + ipv4)), "192.0.2.1:4711");
  EXPECT_EQ(ProxiedClientIn(BinaryProxyHeader("21110010" + ipv4 + "04000100")), "192.0.2.1:4711");
  EXPECT_EQ(ProxiedClientIn(BinaryProxyHeader("21210024" + ipv6 + ipv6 + "000101bb")),
            "[2001:db8::1]:1");
  EXPECT_EQ(ProxiedClientIn(BinaryProxyHeader("2011000c" + ipv4)), "none");
  EXPECT_EQ(ProxiedClientIn(BinaryProxyHeader("21000000")), "none");
}

TEST(ProxyHeaderTest, ALoopbackAddressIsIgnored) {
  EXPECT_EQ(ProxiedClientIn("PROXY TCP4 127.1.2.3 192.0.2.2 1 443\r\n"), "none");
  EXPECT_EQ(ProxiedClientIn("PROXY TCP6 0::1 ::2 1 443\r\n"), "none");
  EXPECT_EQ(ProxiedClientIn("PROXY TCP6 ::ffff:7f00:1 ::2 1 443\r\n"), "none");
  EXPECT_EQ(ProxiedClientIn(BinaryProxyHeader("2111000c7f000001c0000202126701bb")), "none");
}

TEST(ProxyHeaderTest, MalformedHeadersAreRefused) {
  for (const char* line :
       {"", "TCP4", "TCP5 192.0.2.1 192.0.2.2 1 2", "TCP4 ::2 ::3 1 2", "TCP4 a.example b 1 2",
        "TCP4 192.0.2.1 192.0.2.2 65536 2", "TCP4 192.0.2.1 192.0.2.2 1 2 "}) {
    EXPECT_EQ(ProxiedClientIn(std::string("PROXY ") + line + "\r\n"), "malformed") << line;
  }
  EXPECT_EQ(ProxiedClientIn("PROXY UNKNOWN " + std::string(100, 'x')), "malformed");
  for (const char* hex : {"31110000", "22110000", "21110004c0000201", "2111ffff"}) {
    EXPECT_EQ(ProxiedClientIn(BinaryProxyHeader(hex)), "malformed") << hex;
  }
}

TEST(ProxyHeaderTest, RequestsAndHandshakesHaveNone) {
  for (const char* bytes : {"G", "PO", "PROPFIND", "\r\nGET", "\x16"}) {
    EXPECT_EQ(ProxiedClientIn(bytes), "absent") << bytes;
  }
}

TEST(ProxyHeaderTest, APartAsksForNoByteBeyondTheHeader) {
  for (const std::string& whole :
       {std::string("PROXY UNKNOWN\r\n"), BinaryProxyHeader("2111000cc0000201c0000202126701bb")}) {
    for (std::size_t size = 0; size < whole.size(); ++size) {
      const ProxyHeader header = ParseProxyHeader(whole.substr(0, size));
      EXPECT_EQ(header.state, ProxyHeader::State::kIncomplete);
      EXPECT_GT(header.size, size);
      EXPECT_LE(header.size, whole.size());
    }
  }
}

}  // namespace
}  // namespace quorate::http
