#include "http_client/url.h"

#include <gtest/gtest.h>

namespace quorate::http_client {
namespace {

std::string Endpoint(const std::string& url) {
  const Result<HostPort> endpoint = EndpointOf(url);
  return endpoint ? JoinHostPort(endpoint->host, endpoint->port) : "refused";
}

TEST(UrlTest, FindsHostAndPort) {
  EXPECT_EQ(Endpoint("https://ci.example.org:8443/hook?x"), "ci.example.org:8443");
  EXPECT_EQ(Endpoint("https://ann:secret@ci.example.org"), "ci.example.org:443");
  EXPECT_EQ(Endpoint("http://[2001:db8::1]/"), "[2001:db8::1]:80");
  EXPECT_EQ(Endpoint("http://0x7f.1/"), "127.0.0.1:80");
}

TEST(UrlTest, HidesOnlyTheUserPasswordAndQuery) {
  EXPECT_EQ(HideCredential("https://ann:secret@host/a@b?c=@d"), "https://…@host/a@b?…");
  EXPECT_EQ(HideCredential("https://host?a@b"), "https://host?…");
  EXPECT_EQ(HideCredential("ftp://host/?token=se@cret"), "ftp://…@");
  EXPECT_EQ(HideCredential("https://token@host"), "https://…@host");
  EXPECT_EQ(HideCredential("https://ann:se/cret@host/"), "https://…@host/");
  EXPECT_EQ(HideCredential("ann:secret@host/"), "…@host/");
  for (const char* url : {"https://host/a@b", "https://", ""}) {
    EXPECT_EQ(HideCredential(url), url);
  }
}

TEST(UrlTest, RefusesWhatIsNoHttpUrl) {
  for (const char* url : {"", "ci.example.org", "file:///tmp/x", "ftp://x/", "http://",
                          "http://x:70000/", "http://x/a b", "http://x/a\nb"}) {
    EXPECT_EQ(Endpoint(url), "refused") << url;
  }
  EXPECT_EQ(Endpoint(std::string("http://x\0y", 10)), "refused");
}

TEST(UrlTest, AnOriginIsProtocolHostAndPort) {
  EXPECT_TRUE(HaveOneOrigin("https://ci.example/a", "https://u:p@CI.example:443/b?c"));
  for (const char* other : {"http://ci.example:443/a", "https://ci.example:8443/a",
                            "https://ci.example@other.example/a", "ci.example"}) {
    EXPECT_FALSE(HaveOneOrigin("https://ci.example/a", other)) << other;
  }
}

TEST(UrlTest, TheAuthorityHasOnlyAPortThatTheUrlNames) {
  const HttpUrl url = SplitHttpUrl("https://u:p@[::1]:443/git/?a=/b");
  EXPECT_EQ(url.scheme + " " + url.authority + " " + url.path, "https [::1]:443 /git");
  EXPECT_EQ(SplitHttpUrl("http://ci.example").authority, "ci.example");
  EXPECT_EQ(SplitHttpUrl("http://ci.example").path, "");
  EXPECT_EQ(SplitHttpUrl("null").authority, "");
}

TEST(UrlTest, AUserOrAPasswordIsACredential) {
  EXPECT_TRUE(HasCredential("https://user@ci.example/"));
  EXPECT_TRUE(HasCredential("https://:password@ci.example/"));
  EXPECT_FALSE(HasCredential("https://ci.example/a@b?c@d"));
}

TEST(UrlTest, APublicUrlHasNoSecretAndNoQuote) {
  EXPECT_EQ(PublicUrl("https://u:p@ci.example/a%20b/?token=1#2"), "https://ci.example/a%20b/");
  EXPECT_EQ(PublicUrl("http://[::1]:81/it's`x`"), "http://[::1]:81/it%27s%60x%60");
  EXPECT_FALSE(PublicUrl(""));
  EXPECT_FALSE(PublicUrl("ftp://ci.example/"));
  EXPECT_FALSE(PublicUrl("http://ci.example/" + std::string(1000, 'a')));
}

}  // namespace
}  // namespace quorate::http_client
