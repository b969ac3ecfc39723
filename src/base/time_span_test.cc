#include "base/time_span.h"

#include <gtest/gtest.h>

namespace quorate {
namespace {

TEST(TimeSpanTest, DaysAndHours) {
  EXPECT_EQ(ParseTimeSpan("90d").value(), std::chrono::hours(90 * 24));
  EXPECT_EQ(ParseTimeSpan("12h").value(), std::chrono::hours(12));
  for (const char* bad : {"", "d", "0d", "-1d", "90", "90 d", "1w", "99999999999d", "100001h"}) {
    EXPECT_FALSE(ParseTimeSpan(bad)) << bad;
  }
}

TEST(TimeSpanTest, OnlyShortSpansHaveMinutesAndSeconds) {
  EXPECT_FALSE(ParseTimeSpan("6m")) << "it may mean months";
  EXPECT_EQ(ParseShortTimeSpan("6m").value(), std::chrono::minutes(6));
  EXPECT_EQ(ParseShortTimeSpan("30s").value(), std::chrono::seconds(30));
  EXPECT_EQ(ParseShortTimeSpan("2d").value(), std::chrono::days(2));
  EXPECT_FALSE(ParseShortTimeSpan("5ms"));
}

TEST(TimeSpanTest, ADescriptionIsNeverShorter) {
  EXPECT_EQ(DescribeTimeSpan(std::chrono::seconds(119)), "119 seconds");
  EXPECT_EQ(DescribeTimeSpan(std::chrono::seconds(121)), "3 minutes");
  EXPECT_EQ(DescribeTimeSpan(std::chrono::hours(48)), "2 days");
}

TEST(TimeSpanTest, AMomentIsADateOrASpanAgo) {
  EXPECT_EQ(ParseMoment("1970-01-02 00:01", 0).value(), 86'460);
  EXPECT_EQ(ParseMoment("2026-12-31T23:59:59Z", 0).value(), 1'798'761'599);
  EXPECT_EQ(ParseMoment("2h", 10'000).value(), 2'800);
  for (const char* bad : {"", "now", "2026-13-01 00:00", "2026-02-30 00:00", "2026-01-01",
                          "2026-01-01 24:00", "2026/01/01 00:00", "26-01-01 00:00",
                          "2026-01-01 00:5", "2026-01-01 23:59:60", "2026-01-01 00:00+02"}) {
    EXPECT_FALSE(ParseMoment(bad, 0)) << bad;
  }
}

}  // namespace
}  // namespace quorate
