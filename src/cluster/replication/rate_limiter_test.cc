#include "cluster/replication/rate_limiter.h"

#include <gtest/gtest.h>

namespace quorate::cluster {
namespace {

TEST(RateLimiterTest, PiecesWaitForThoseBeforeThem) {
  using std::chrono::seconds;
  RateLimiter pace(1000);
  EXPECT_EQ(pace.Add(2000, seconds(10)), seconds(10));
  EXPECT_EQ(pace.Add(1000, seconds(10)), seconds(12));
  EXPECT_EQ(pace.Add(1000, seconds(12)), seconds(13));
  EXPECT_EQ(pace.Add(1000, seconds(60)), seconds(60));
  EXPECT_EQ(pace.Add(1000, seconds(60)), seconds(61)) << "the pause has earned nothing";

  RateLimiter unlimited(0);
  unlimited.Add(1 << 30, seconds(1));
  EXPECT_EQ(unlimited.Add(1, seconds(1)), seconds(1));
}

}  // namespace
}  // namespace quorate::cluster
