#include "service/remote/remote.h"

#include <fmt/format.h>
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
        "http://host.test:65536/a", "http://host.test:1a/", "http://[::1/a", "http://host.test?a",
        "http://host.test/a\nb"}) {
    EXPECT_EQ(UrlFor({.url = url}), "refused") << url;
  }
  EXPECT_EQ(UrlFor({.url = "http://host.test/a", .authorization = "a\r\nHost: b"}), "refused");
  EXPECT_EQ(UrlFor({.url = "http://host.test/a", .resolved_address = "other.test"}), "refused");
  EXPECT_EQ(UrlFor({.url = "http://host.test/a", .resolved_address = "127.0.0.0/8"}), "refused");
}

TEST(RemoteTest, TakesTheSpellingsOfGitAndFindsItsOwnAgain) {
  for (const auto& [url, parts] : std::vector<std::pair<std::string, std::string>>{
           {"git+ssh://git@host.test/a", "git host.test 22 /a"},
           {"ssh+git://host.test:/~ann/a", " host.test 22 /~ann/a"},
           {"ssh://ann@example.org@host.test:23/Web%20Shop",
            "ann@example.org host.test 23 /Web Shop"},
           {"ssh://CORP%5Cann@[host.test]:23/a", "CORP\\ann host.test 23 /a"},
           {"ssh://[git@::1]:23/a", "git ::1 23 /a"},
           {"ssh://git@::1/a", "git ::1 22 /a"},
           {"[git@host.test:23]:a", "git host.test 23 a"},
           {"git@[host.test:23]:a:b", "git host.test 23 a:b"},
           {"[::1]:a", " ::1 22 a"},
           {"ann@example.org@host.test:a%20[b]@c", "ann@example.org host.test 22 a%20[b]@c"},
           {"http://host.test:/a%20b", " host.test 80 /a%20b"}}) {
    for (const std::string& spelling : {url, UrlFor({.url = url})}) {
      const Result<RemoteAccess> access = AccessOf({.url = spelling});
      ASSERT_TRUE(access) << url;
      EXPECT_EQ(fmt::format("{} {} {} {}", access->ssh_user, access->endpoint.host,
                            access->endpoint.port, access->path),
                parts);
    }
  }
}

TEST(RemoteTest, RefusesAUrlInWhichGitWouldFindAnotherHost) {
  for (const char* const url :
       {"ssh://host.test/a@[other.test]/b", "ssh://host.test/a%40%5Bother.test%5D/b",
        "host.test:a@[other.test]:b", "ssh://other.test%2F@host.test/a",
        "ssh://%5Bother.test%5D@host.test/a", "ssh://%2Doption@host.test/a", "./a@host.test:b",
        "[a]b@host.test:c", "[host.test:a", "ssh://[host.test:1]:2/a", "ssh://host.test/a%0Ab",
        "http://[host.test]/a"}) {
    EXPECT_EQ(UrlFor({.url = url}), "refused") << url;
  }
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
