#include "archive/format/manifest_times.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "archive/format/server_records.h"

namespace quorate::archive {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// In seconds, from a day in 2027.
constexpr std::int64_t kOrigin = 1'800'000'000;
constexpr std::int64_t kHour = 3600;
constexpr std::int64_t kYear = kHour * 24 * 365;

std::int64_t At(std::int64_t seconds) {
  return MicrosOfSeconds(kOrigin + seconds);
}

std::vector<ManifestFileName> NamesAt(const std::vector<std::int64_t>& times) {
  std::vector<ManifestFileName> names;
  names.reserve(times.size());
  for (const std::int64_t time : times) {
    names.push_back({.unix_micros = At(time), .lsn = Lsn{names.size() + 1}});
  }
  return names;
}

// The positions of the files whose times do not count.
std::vector<std::size_t> FindWrong(const std::vector<ManifestFileName>& names,
                                   std::int64_t now = kLatest) {
  const ManifestTimes times = DateManifests(names, now);
  std::vector<std::size_t> wrong;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (times.files.at(i) != TimeSpan{names[i].unix_micros, names[i].unix_micros}) {
      wrong.push_back(i);
    }
  }
  return wrong;
}

TEST(ManifestTimesTest, StopsAndSmallDifferencesAreNoFault) {
  EXPECT_THAT(FindWrong(NamesAt({0, 50, 20, kYear, kYear + kHour, 3 * kYear})), IsEmpty());
}

TEST(ManifestTimesTest, FilesOfAWrongClockLieBetweenTheirNeighbours) {
  for (const std::int64_t error : {kYear, -kYear, 5 * kHour, -5 * kHour, 600L, -600L}) {
    SCOPED_TRACE(error);
    const ManifestTimes times =
        DateManifests(NamesAt({0, 100, 101 + error, 120 + error, 130 + error, 131, 200}), kLatest);
    ASSERT_EQ(times.faults.size(), 1U);
    EXPECT_EQ(times.faults[0].lasted, (TimeSpan{At(100), At(131)}));
    EXPECT_EQ(times.files[3], (TimeSpan{At(119), At(121)}));
    EXPECT_EQ(times.faults[0].Place(At(125 + error)), (TimeSpan{At(124), At(126)}));
    EXPECT_EQ(times.faults[0].Place(At(135 + error)), std::nullopt);
  }
}

TEST(ManifestTimesTest, AClockThatIsBehindCondemnsNoEarlierFile) {
  std::vector<std::int64_t> times;
  for (std::int64_t hour = 0; hour < 100; ++hour) {
    times.push_back(hour * kHour);
  }
  times.push_back(50 * kHour);
  EXPECT_THAT(FindWrong(NamesAt(times)), ElementsAre(100)) << "it is still behind";
  EXPECT_EQ(DateManifests(NamesAt(times), kLatest).faults.at(0).Place(At(60 * kHour)),
            std::nullopt);
  times.push_back(99 * kHour + 10);
  EXPECT_THAT(FindWrong(NamesAt(times)), ElementsAre(100));
}

TEST(ManifestTimesTest, EachLaterFileEndsAFault) {
  EXPECT_EQ(DateManifests(NamesAt({0, kYear, 22, 7}), kLatest).faults.at(0).lasted,
            (TimeSpan{At(0), At(7)}));
}

TEST(ManifestTimesTest, AStopIsNoCorrection) {
  EXPECT_THAT(FindWrong(NamesAt({0, 67 * kHour, 62 * kHour, 63 * kHour, 83 * kHour})),
              ElementsAre(1));
  EXPECT_THAT(FindWrong(NamesAt({24 * kHour, 10, 20, 62 * kHour})), ElementsAre(0));
  EXPECT_THAT(FindWrong(NamesAt({0, 10, -kYear, 12 * kHour})), ElementsAre(2));
}

TEST(ManifestTimesTest, TheTrueTimeMayPassTheWrongOne) {
  std::vector<std::int64_t> times = {0, 10 * kHour};
  for (std::int64_t hour = 0; hour < 20; ++hour) {
    times.push_back(20 + hour * kHour);
  }
  EXPECT_THAT(FindWrong(NamesAt(times)), ElementsAre(1));
}

TEST(ManifestTimesTest, AClockMayBeWrongSeveralTimes) {
  EXPECT_THAT(FindWrong(NamesAt({0, 20, 5 - kYear, 6, 7})), ElementsAre(2));
  EXPECT_THAT(FindWrong(NamesAt({0, kYear + 1, kYear + 9, 10, kYear + 11, 12})),
              ElementsAre(1, 2, 4));
  EXPECT_THAT(FindWrong(NamesAt({0, 1 - kYear, 10, 11 - kYear, 12})), ElementsAre(1, 3));
  EXPECT_THAT(FindWrong(NamesAt({0, 1 + kYear, 2 - kYear, 12})), ElementsAre(1, 2));
  EXPECT_THAT(FindWrong(NamesAt({0, 1 - 2 * kYear, 2 - kYear, 12})), ElementsAre(1, 2));
}

TEST(ManifestTimesTest, OnlyTwoPossibleExplanationsLeaveADoubt) {
  const auto doubts = [](const std::vector<std::int64_t>& times, std::int64_t now) {
    return DateManifests(NamesAt(times), At(now)).doubts;
  };
  EXPECT_THAT(doubts({0, 67 * kHour, 62 * kHour}, 63 * kHour), IsEmpty());
  EXPECT_THAT(doubts({0, 67 * kHour, 62 * kHour, 83 * kHour}, kYear),
              ElementsAre(TimeSpan{At(0), At(83 * kHour)}));
  EXPECT_THAT(doubts({0, 5 * kHour + 9, 20, 83 * kHour}, kYear), IsEmpty())
      << "the first leap matches";
  EXPECT_THAT(doubts({0, kYear + 1, 10, kYear + 11, 12}, 3 * kYear), IsEmpty())
      << "the error repeats";
}

TEST(ManifestTimesTest, StepsOfTwoErrorsAreNotPairedAcrossStops) {
  const auto names =
      NamesAt({0, 14 * kHour, 12 * kHour + 1, 24 * kHour, 34 * kHour, 36 * kHour + 1});
  EXPECT_THAT(FindWrong(names), ElementsAre(1));
}

TEST(ManifestTimesTest, AnArchiveMayBeginWithAClockThatIsAhead) {
  const auto names = NamesAt({2 * kHour, 2 * kHour + 1800, 1801, 11 * kHour});
  EXPECT_THAT(FindWrong(names), ElementsAre(0, 1));
  EXPECT_TRUE(DateManifests(names, kLatest).FindDoubt(At(7800)));
}

TEST(ManifestTimesTest, TheNextTimelineEndsAFault) {
  std::vector<ManifestFileName> names = NamesAt({0, kYear, 50});
  names[2].timeline = 2;
  EXPECT_EQ(DateManifests(names, At(900)).files[1], (TimeSpan{At(0), At(50)}));
}

TEST(ManifestTimesTest, TheReadersClockExposesFilesThatNothingFollows) {
  EXPECT_THAT(FindWrong(NamesAt({0, kYear}), At(50)), ElementsAre(1));
  EXPECT_THAT(FindWrong(NamesAt({kYear, 10}), At(50)), ElementsAre(0));
}

TEST(ManifestTimesTest, ATimelineMayBeginWithTheClockOfASnapshot) {
  std::vector<ManifestFileName> names = NamesAt({0, 9 * kHour, 5, 10 * kHour});
  names[2].timeline = names[3].timeline = 2;
  EXPECT_THAT(FindWrong(names), ElementsAre(2));
}

}  // namespace
}  // namespace quorate::archive
