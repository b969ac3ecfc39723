#include "cluster/recovery/history.h"

#include <gtest/gtest.h>

#include <limits>
#include <string>

namespace quorate::cluster {
namespace {

constexpr std::uint64_t kNeverParts = std::numeric_limits<std::uint64_t>::max();

// A transaction at each LSN up to `last`. Those from `parts_at` on are of another history.
ReplicaHistory Thinned(std::uint64_t last, std::uint64_t parts_at = kNeverParts,
                       std::uint64_t committed = kNeverParts) {
  HistoryReader reader;
  for (std::uint64_t lsn = last; lsn > 5; --lsn) {
    reader.Add(lsn < parts_at ? "one" : "other",
               {.lsn = Lsn{lsn},
                .time_unix_micros = static_cast<std::int64_t>(lsn),
                .actor = std::to_string(lsn)});
  }
  return std::move(reader).Finish(Lsn{std::min(last, committed)}, 16);
}

TEST(HistoryTest, AReplicaThatLagsIsNeverTakenForAnotherHistory) {
  const ReplicaHistory ahead = Thinned(300);
  for (std::uint64_t last = 5; last < 300; ++last) {
    const Containment has = Contains(ahead, Thinned(last), Lsn{last});
    EXPECT_NE(has, Containment::kNo) << last;
    EXPECT_TRUE(last < 300 - 16 || has == Containment::kYes) << last;
    EXPECT_EQ(Contains(Thinned(last), ahead, Lsn{300}), Containment::kNo) << last;
  }
}

TEST(HistoryTest, AnotherHistoryIsNeverTakenForTheSame) {
  const ReplicaHistory ahead = Thinned(300);
  for (std::uint64_t last = 100; last <= 300; ++last) {
    EXPECT_NE(Contains(ahead, Thinned(last, last), Lsn{last}), Containment::kYes) << last;
    EXPECT_EQ(Contains(ahead, Thinned(last, last - 32), Lsn{last}), Containment::kNo) << last;
  }
}

TEST(HistoryTest, KeepsFewMarksButAllFromTheNewestCommitOn) {
  EXPECT_LT(Thinned(16384).marks.size(), 128U);
  const ReplicaHistory history = Thinned(300, kNeverParts, 101);
  EXPECT_EQ(history.NewestUpTo(history.committed).lsn, Lsn{101});
  EXPECT_LE(history.complete_from, Lsn{101});
  EXPECT_EQ(history.changed_by, "300");
}

TEST(HistoryTest, MarksAsText) {
  const std::vector<HistoryMark> marks = {{.lsn = Lsn{6}, .hash = 0xffffffff},
                                          {.lsn = Lsn{258}, .hash = 1}};
  EXPECT_EQ(EncodeMarks(marks), "6:ffffffff 102:1");
  EXPECT_EQ(DecodeMarks("6:ffffffff 102:1").value(), marks);
  EXPECT_TRUE(DecodeMarks("").value().empty());
  for (const char* bad : {"6", "6:", ":1", "6:1ffffffff", "7:1 6:1", "6:1  7:1", "x:1"}) {
    EXPECT_FALSE(DecodeMarks(bad)) << bad;
  }
}

}  // namespace
}  // namespace quorate::cluster
