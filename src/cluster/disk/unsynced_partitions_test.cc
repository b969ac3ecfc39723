#include "cluster/disk/unsynced_partitions.h"

#include <gtest/gtest.h>

#include "kv/testing/memory_store.h"
#include "txn/snapshot.h"

namespace quorate::cluster {
namespace {

constexpr StorageId kStorageA{7};
constexpr StorageId kStorageB{8};

class UnsyncedPartitionsTest : public testing::Test {
 protected:
  Lsn Durable(StorageId storage_id) {
    return txn::Snapshot::Take(storage_id, store_).value().ObjectsDurable().value();
  }

  kv::MemoryStore store_;
  UnsyncedPartitions unsynced_{store_};
};

TEST_F(UnsyncedPartitionsTest, ASyncCoversWhatWasClosedBeforeIt) {
  unsynced_.Add(kStorageA, Lsn{20});
  const auto before = unsynced_.List();
  unsynced_.Add(kStorageB, Lsn{30});

  ASSERT_TRUE(unsynced_.Synced(before));

  EXPECT_EQ(Durable(kStorageA), Lsn{20});
  EXPECT_LT(Durable(kStorageB), Lsn{30});
  EXPECT_EQ(unsynced_.List(), (UnsyncedPartitions::Applied{{kStorageB, Lsn{30}}}));
}

// The open partition may have recorded more, and cut its log by that.
TEST_F(UnsyncedPartitionsTest, WritesNothingOfAPartitionThatIsOpenAgain) {
  unsynced_.Add(kStorageA, Lsn{20});
  const auto before = unsynced_.List();

  EXPECT_EQ(unsynced_.Take(kStorageA), Lsn{20});
  ASSERT_TRUE(unsynced_.Synced(before));

  EXPECT_LT(Durable(kStorageA), Lsn{20});
  EXPECT_EQ(unsynced_.Take(kStorageA), Lsn{0});
}

TEST_F(UnsyncedPartitionsTest, ASyncDoesNotCoverWhatWasAppliedAfterItBegan) {
  unsynced_.Add(kStorageA, Lsn{20});
  const auto before = unsynced_.List();
  unsynced_.Take(kStorageA);
  unsynced_.Add(kStorageA, Lsn{25});

  ASSERT_TRUE(unsynced_.Synced(before));

  EXPECT_LT(Durable(kStorageA), Lsn{20});
  EXPECT_EQ(unsynced_.Take(kStorageA), Lsn{25});
}

}  // namespace
}  // namespace quorate::cluster
