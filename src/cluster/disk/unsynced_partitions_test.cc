#include "cluster/disk/unsynced_partitions.h"

#include <gtest/gtest.h>

#include "kv/testing/memory_store.h"
#include "txn/snapshot.h"

namespace quorate::cluster {
namespace {

constexpr PartitionId kPartitionA{7};
constexpr PartitionId kPartitionB{8};

class UnsyncedPartitionsTest : public testing::Test {
 protected:
  Lsn Durable(PartitionId partition) {
    return txn::Snapshot::Take(partition, store_).value().ObjectsDurable().value();
  }

  kv::MemoryStore store_;
  UnsyncedPartitions unsynced_{store_};
};

TEST_F(UnsyncedPartitionsTest, ASyncCoversWhatWasClosedBeforeIt) {
  unsynced_.Add(kPartitionA, Lsn{20});
  const auto before = unsynced_.List();
  unsynced_.Add(kPartitionB, Lsn{30});

  ASSERT_TRUE(unsynced_.Synced(before));

  EXPECT_EQ(Durable(kPartitionA), Lsn{20});
  EXPECT_LT(Durable(kPartitionB), Lsn{30});
  EXPECT_EQ(unsynced_.List(), (UnsyncedPartitions::Applied{{kPartitionB, Lsn{30}}}));
}

// The open partition may have recorded more, and cut its log by that.
TEST_F(UnsyncedPartitionsTest, WritesNothingOfAPartitionThatIsOpenAgain) {
  unsynced_.Add(kPartitionA, Lsn{20});
  const auto before = unsynced_.List();

  EXPECT_EQ(unsynced_.Take(kPartitionA), Lsn{20});
  ASSERT_TRUE(unsynced_.Synced(before));

  EXPECT_LT(Durable(kPartitionA), Lsn{20});
  EXPECT_EQ(unsynced_.Take(kPartitionA), Lsn{0});
}

TEST_F(UnsyncedPartitionsTest, ASyncDoesNotCoverWhatWasAppliedAfterItBegan) {
  unsynced_.Add(kPartitionA, Lsn{20});
  const auto before = unsynced_.List();
  unsynced_.Take(kPartitionA);
  unsynced_.Add(kPartitionA, Lsn{25});

  ASSERT_TRUE(unsynced_.Synced(before));

  EXPECT_LT(Durable(kPartitionA), Lsn{20});
  EXPECT_EQ(unsynced_.Take(kPartitionA), Lsn{25});
}

}  // namespace
}  // namespace quorate::cluster
