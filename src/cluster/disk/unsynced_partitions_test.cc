#include "cluster/disk/unsynced_partitions.h"

#include <gtest/gtest.h>

#include "kv/testing/memory_store.h"
#include "txn/snapshot.h"

namespace quorate::cluster {
namespace {

constexpr PartitionId kA{7};
constexpr PartitionId kB{8};

class UnsyncedPartitionsTest : public testing::Test {
 protected:
  Lsn Durable(PartitionId partition) {
    return txn::Snapshot::Take(partition, store_).value().ObjectsDurable().value();
  }

  kv::MemoryStore store_;
  UnsyncedPartitions unsynced_{store_};
};

TEST_F(UnsyncedPartitionsTest, ASyncCoversWhatWasClosedBeforeIt) {
  unsynced_.Add(kA, Lsn{20});
  const auto before = unsynced_.List();
  unsynced_.Add(kB, Lsn{30});

  ASSERT_TRUE(unsynced_.Synced(before));

  EXPECT_EQ(Durable(kA), Lsn{20});
  EXPECT_LT(Durable(kB), Lsn{30});
  EXPECT_EQ(unsynced_.List(), (UnsyncedPartitions::Applied{{kB, Lsn{30}}}));
}

// The open partition may have recorded more, and cut its log by that.
TEST_F(UnsyncedPartitionsTest, WritesNothingOfAPartitionThatIsOpenAgain) {
  unsynced_.Add(kA, Lsn{20});
  const auto before = unsynced_.List();

  EXPECT_EQ(unsynced_.Take(kA), Lsn{20});
  ASSERT_TRUE(unsynced_.Synced(before));

  EXPECT_LT(Durable(kA), Lsn{20});
  EXPECT_EQ(unsynced_.Take(kA), Lsn{0});
}

TEST_F(UnsyncedPartitionsTest, ASyncDoesNotCoverWhatWasAppliedAfterItBegan) {
  unsynced_.Add(kA, Lsn{20});
  const auto before = unsynced_.List();
  unsynced_.Take(kA);
  unsynced_.Add(kA, Lsn{25});

  ASSERT_TRUE(unsynced_.Synced(before));

  EXPECT_LT(Durable(kA), Lsn{20});
  EXPECT_EQ(unsynced_.Take(kA), Lsn{25});
}

}  // namespace
}  // namespace quorate::cluster
