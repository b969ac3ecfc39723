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

TEST(UrlTest, RefusesWhatIsNoHttpUrl) {
  for (const char* url : {"", "ci.example.org", "file:///tmp/x", "ftp://x/", "http://",
                          "http://x:70000/", "http://x/a b", "http://x/a\nb"}) {
    EXPECT_EQ(Endpoint(url), "refused") << url;
  }
  EXPECT_EQ(Endpoint(std::string("http://x\0y", 10)), "refused");
}

}  // namespace
}  // namespace quorate::http_client
