#include "base/host_port.h"

#include <gtest/gtest.h>

namespace quorate {
namespace {

TEST(HostPortTest, IsReadAndWritten) {
  const HostPort v6 = ParseHostPort("[::1]:80").value();
  EXPECT_EQ(v6.host, "::1");
  EXPECT_TRUE(v6.IsLoopback());
  EXPECT_EQ(JoinHostPort(v6.host, v6.port), "[::1]:80");
  EXPECT_EQ(ParseHostPort("localhost:0").value().port, 0);
  EXPECT_FALSE(ParseHostPort("git.example.org:443").value().IsLoopback());
  EXPECT_FALSE(ParseHostPort("127.0.0.1.example.org:443").value().IsLoopback());
  for (const char* bad : {"", "host", "host:", ":80", "::1:80", "host:70000", "host:8x"}) {
    EXPECT_FALSE(ParseHostPort(bad)) << bad;
  }
}

}  // namespace
}  // namespace quorate
