#include "http_client/local_addresses.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quorate::http_client {
namespace {

TEST(LocalAddressesTest, LoopbackLinkLocalAndMulticastAreLocal) {
  for (const char* address : {"127.0.0.1", "127.8.8.8", "0.0.0.0", "169.254.1.1", "224.0.0.1",
                              "::", "::1", "fe80::1", "ff02::1", "::ffff:127.0.0.1"}) {
    EXPECT_TRUE(IsLocal(address, {})) << address;
  }
  for (const char* address : {"192.0.2.1", "2001:db8::1", "::ffff:192.0.2.1", "example.org"}) {
    EXPECT_FALSE(IsLocal(address, {})) << address;
  }
}

TEST(LocalAddressesTest, SoAreTheOtherAddressesOfTheMachine) {
  const std::vector<std::string> own = {"192.0.2.1", "2001:db8::1"};
  for (const char* address : {"192.0.2.1", "::ffff:192.0.2.1", "2001:db8::1"}) {
    EXPECT_TRUE(IsLocal(address, own)) << address;
  }
  EXPECT_FALSE(IsLocal("192.0.2.2", own));
}

TEST(LocalAddressesTest, ListsTheInterfaces) {
  EXPECT_THAT(OwnAddresses().value(), ::testing::Contains("127.0.0.1"));
}

}  // namespace
}  // namespace quorate::http_client
