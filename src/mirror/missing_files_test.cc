#include "mirror/missing_files.h"

#include <gtest/gtest.h>

namespace quorate::mirror {
namespace {

constexpr std::int64_t kLossTime = 1'800'000'000;

// Of a mirror that runs every five minutes from kLossTime on.
int RetriesInDays(const MissingFiles& missing, std::int64_t days) {
  int retries = 0;
  for (std::int64_t last = kLossTime; last < kLossTime + days * 86'400; last += 300) {
    const RunStatus before{.ended_unix_micros = (last + 290) * 1'000'000, .success_unix = last};
    retries += IsRetryDue({}, missing, before, last + 300) ? 1 : 0;
  }
  return retries;
}

TEST(MissingFilesTest, RetriesSlowDownToAboutOneADay) {
  EXPECT_EQ(RetriesInDays({}, 1), 0);
  EXPECT_EQ(RetriesInDays({.count = 1, .since_unix = kLossTime}, 1), 10);
  EXPECT_EQ(RetriesInDays({.count = 1, .since_unix = kLossTime}, 31), 45);
  EXPECT_EQ(RetriesInDays(
                {.count = 1, .since_unix = kLossTime, .cause = MissingFiles::Cause::kApiFails}, 1),
            288);
}

TEST(MissingFilesTest, OnlyAChangeOfTheSettingSearchesForFilesThatAreLeftOut) {
  const MissingFiles left_out{.count = 1, .cause = MissingFiles::Cause::kLeftOut};
  EXPECT_FALSE(IsRetryDue({.skips_lfs = true}, left_out, {}, kLossTime));
  EXPECT_TRUE(IsRetryDue({.skips_lfs = true}, {.count = 1}, {}, kLossTime));
  EXPECT_TRUE(IsRetryDue({}, left_out, {.success_unix = kLossTime}, kLossTime));
}

TEST(MissingFilesTest, AClockThatWasAheadStopsNoRetry) {
  EXPECT_EQ(RetriesInDays({.count = 1, .since_unix = 2 * kLossTime}, 10), 10);
}

TEST(MissingFilesTest, ARestartCausesARetry) {
  EXPECT_TRUE(IsRetryDue({}, {.count = 1, .since_unix = kLossTime}, {}, kLossTime));
}

}  // namespace
}  // namespace quorate::mirror
