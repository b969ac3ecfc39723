#include "service/remote/remote.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/bytes.h"

namespace quorate::service {
namespace {

using Variables = RemoteAccess::Config;

std::string UrlFor(const Remote& remote) {
  const Result<RemoteAccess> access = AccessOf(remote);
  return access ? access->url : "refused";
}

TEST(RemoteTest, KeepsThePlaceAndDropsCredentials) {
  EXPECT_EQ(UrlFor({.url = "HTTPS://ann:p@ss@host.test:0443/a@b.git"}),
            "https://host.test:443/a@b.git");
  EXPECT_EQ(UrlFor({.url = "http://[::1]:80"}), "http://[::1]:80");
  EXPECT_EQ(UrlFor({.url = "git://ann:secret@host.test/a"}), "git://host.test/a");
  EXPECT_EQ(UrlFor({.url = "ssh://git:secret@host.test:2222/a"}), "ssh://git@host.test:2222/a");
  EXPECT_EQ(UrlFor({.url = "git@host.test:a/b.git"}), "git@host.test:a/b.git");
}

TEST(RemoteTest, RefusesOtherProtocolsAndMalformedFields) {
  for (const char* const url :
       {"", "/a", "a", "./a:b", "file:///a", "file://host.test/a", "ftp://host.test/a", "ext::a",
        "://host.test/a", "-a:b", "ssh://-a/b", "ssh://-a@host.test/b", "http:///a",
        "http://host.test:65536/a", "http://host.test:/a", "http://host.test:1a/", "http://[::1/a",
        "http://host.test?a", "http://host.test/a\nb"}) {
    EXPECT_EQ(UrlFor({.url = url}), "refused") << url;
  }
  EXPECT_EQ(UrlFor({.url = "http://host.test/a", .authorization = "a\r\nHost: b"}), "refused");
  EXPECT_EQ(UrlFor({.url = "http://host.test/a", .resolved_address = "other.test"}), "refused");
  EXPECT_EQ(UrlFor({.url = "http://host.test/a", .resolved_address = "127.0.0.0/8"}), "refused");
}

TEST(RemoteTest, TakesTheQueryForASecret) {
  EXPECT_EQ(AccessOf({.url = "https://host.test/a?token=x"}).value().secrets,
            std::vector<std::string>{"token=x"});
}

TEST(RemoteTest, TurnsTheUserIntoAHeader) {
  const Result<RemoteAccess> access = AccessOf({.url = "https://ann:a%2Fb%@host.test/a",
                                                .authorization = "Bearer unused",
                                                .resolved_address = "::1"});
  ASSERT_TRUE(access);
  const std::string encoded = Base64Encode("ann:a/b%");
  EXPECT_EQ(access->config, (Variables{{"http.followRedirects", "false"},
                                       {"http.extraHeader", "Authorization: Basic " + encoded},
                                       {"http.curloptResolve", "*:443:[::1]"}}));
  EXPECT_EQ(access->secrets, (std::vector<std::string>{encoded, "a/b%"}));
}

}  // namespace

}  // namespace quorate::service
