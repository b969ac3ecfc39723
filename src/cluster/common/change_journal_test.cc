#include "cluster/common/change_journal.h"

#include <gtest/gtest.h>

namespace quorate::cluster {
namespace {

TEST(ChangeJournalTest, ALateChangeHidesNoEarlierOne) {
  ChangeJournal journal;
  journal.BeginAfter(5);
  journal.Add(PartitionId{2}, 9);
  journal.Add(PartitionId{3}, 7);
  EXPECT_EQ(journal.ListAfter(4), std::nullopt);
  EXPECT_EQ(journal.ListAfter(8), (std::set{PartitionId{2}, PartitionId{3}}));
  EXPECT_EQ(journal.ListAfter(9), std::set<PartitionId>());
}

TEST(ChangeJournalTest, AReaderLearnsThatItHasMissedAChange) {
  ChangeJournal journal;
  journal.Add(PartitionId{2});
  for (std::size_t i = 0; i < ChangeJournal::kKept; ++i) {
    journal.Add(PartitionId{3});
  }
  EXPECT_EQ(journal.ListAfter(0), std::nullopt);
  EXPECT_EQ(journal.ListAfter(1), std::set{PartitionId{3}});
}

}  // namespace
}  // namespace quorate::cluster
