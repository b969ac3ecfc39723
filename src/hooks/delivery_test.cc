#include "hooks/delivery.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/bytes.h"

namespace quorate::hooks {
namespace {

bool IsNearAddress(const char* text) {
  sockaddr_in v4{};
  v4.sin_family = AF_INET;
  sockaddr_in6 v6{};
  v6.sin6_family = AF_INET6;
  if (inet_pton(AF_INET, text, &v4.sin_addr) == 1) {
    return IsNear(reinterpret_cast<const sockaddr&>(v4));
  }
  EXPECT_EQ(inet_pton(AF_INET6, text, &v6.sin6_addr), 1);
  return IsNear(reinterpret_cast<const sockaddr&>(v6));
}

// e2e/webhooks.sh shows that such an address is not called.
TEST(DeliveryTest, ThisMachineAndItsLinkAreNear) {
  for (const char* address :
       {"127.0.0.1", "127.8.8.8", "0.0.0.0", "169.254.1.1", "::1", "fe80::1", "::ffff:127.0.0.1"}) {
    EXPECT_TRUE(IsNearAddress(address)) << address;
  }
  for (const char* address : {"192.0.2.1", "2001:db8::1", "::ffff:192.0.2.1"}) {
    EXPECT_FALSE(IsNearAddress(address)) << address;
  }
}

TEST(DeliveryTest, PausesGrowAndDiffer) {
  EXPECT_EQ(PauseAfter(0, 0, 0), 5);
  EXPECT_EQ(PauseAfter(99, 0, 0), 1800);
  EXPECT_EQ(PauseAfter(99, 0, 360), 2160);
  EXPECT_EQ(PauseAfter(99, 0, 361), 1800);
  EXPECT_EQ(PauseAfter(0, 60, 0), 60);
  EXPECT_EQ(PauseAfter(0, -60, 0), 5) << "a date in the past";
  EXPECT_EQ(PauseAfter(0, 1'000'000'000, 0), 86'400);
}

TEST(DeliveryTest, HostsAreFoundInUrls) {
  EXPECT_EQ(HostOf("https://ci.example.org:8443/hook?x").value(), "ci.example.org");
  for (const char* bad : {"", "ci.example.org", "file:///etc/passwd", "ftp://x/", "http://"}) {
    EXPECT_FALSE(HostOf(bad)) << bad;
  }
}

}  // namespace
}  // namespace quorate::hooks
