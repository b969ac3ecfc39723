#include "http/common/client_address.h"

#include <gtest/gtest.h>

#include <array>

namespace quorate::http {
namespace {

TEST(ClientAddressTest, BelievesOnlyWhatProxiesHaveAppended) {
  const std::array proxies = {NetworkRange::Parse("10.0.0.0/8").value()};
  EXPECT_EQ(ClientAddress("192.0.2.1", "192.0.2.2", proxies), "192.0.2.1");
  EXPECT_EQ(ClientAddress("10.0.0.1", "192.0.2.9, 192.0.2.2,10.0.0.2", proxies), "192.0.2.2");
  EXPECT_EQ(ClientAddress("10.0.0.1", "192.0.2.2:4711", proxies), "192.0.2.2");
  EXPECT_EQ(ClientAddress("10.0.0.1", "[2001:db8::1]:4711", proxies), "2001:db8::1");
  EXPECT_EQ(ClientAddress("10.0.0.1", "2001:db8::1 ", proxies), "2001:db8::1");
  EXPECT_EQ(ClientAddress("10.0.0.1", "10.0.0.2", proxies), "10.0.0.2");
  for (const char* const odd : {"", ",", "ann", "192.0.2.9, unknown", "192.0.2.0/24", "["}) {
    EXPECT_EQ(ClientAddress("10.0.0.1", odd, proxies), "10.0.0.1") << odd;
  }
}

}  // namespace
}  // namespace quorate::http
