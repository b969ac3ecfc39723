#include "hooks/allowed_hosts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quorate::hooks {
namespace {

TEST(AllowedHostsTest, AHostOpensAllItsPorts) {
  EXPECT_TRUE(IsAllowed("https://ci.example.org/x", {"other", "ci.example.org"}));
  EXPECT_TRUE(IsAllowed("http://CI.example.org:81", {"ci.example.org"}));
  EXPECT_TRUE(IsAllowed("http://[::1]:81", {"[::1]"}));
  EXPECT_TRUE(IsAllowed("http://[::1]:81", {"::1"}));
  for (const char* url : {"http://ci.example.org.example/", "http://ci.example.org@other.example/",
                          "http://other.example/ci.example.org", "ci.example.org"}) {
    EXPECT_FALSE(IsAllowed(url, {"ci.example.org"})) << url;
  }
}

TEST(AllowedHostsTest, AHostWithAPortOpensOnlyThatOne) {
  const AllowedHosts allowed = {"ci.example.org:443", "[::1]:81"};
  EXPECT_TRUE(IsAllowed("https://ci.example.org/x", allowed));
  EXPECT_TRUE(IsAllowed("http://[::1]:81/", allowed));
  EXPECT_FALSE(IsAllowed("http://ci.example.org/x", allowed));
  EXPECT_FALSE(IsAllowed("http://[::1]:82/", allowed));
}

TEST(AllowedHostsTest, RefusesAUrlThatCanNeverBeCalled) {
  EXPECT_TRUE(CheckWebhookUrl("https://ci.example.org/x"));
  EXPECT_TRUE(CheckWebhookUrl("http://127.0.0.1:81/"));
  for (const char* url : {"ci.example.org", "http://ci.example.org:0/", "http://224.0.0.1/",
                          "http://255.255.255.255/", "http://[ff02::1]/"}) {
    EXPECT_FALSE(CheckWebhookUrl(url)) << url;
  }
  EXPECT_THAT(CheckWebhookUrl("http://x/" + std::string(kUrlBytesMax, 'a')).error().message(),
              ::testing::HasSubstr("8192"));
}

TEST(AllowedHostsTest, WarnsOfALocalAddressThatIsNotAllowed) {
  EXPECT_TRUE(WarningFor("http://localhost/", {"127.0.0.1"}));
  EXPECT_TRUE(WarningFor("http://127.0.0.1:82/", {"127.0.0.1:81"}));
  EXPECT_FALSE(WarningFor("http://127.0.0.1:81/", {"127.0.0.1:81"}));
  EXPECT_FALSE(WarningFor("https://ci.example.org/", {}));
}

}  // namespace
}  // namespace quorate::hooks
