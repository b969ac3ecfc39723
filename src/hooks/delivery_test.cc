#include "hooks/delivery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/bytes.h"

namespace quorate::hooks {
namespace {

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
