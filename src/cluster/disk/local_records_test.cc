#include "cluster/disk/local_records.h"

#include <gtest/gtest.h>

#include "kv/testing/memory_store.h"

namespace quorate::cluster {
namespace {

TEST(LocalRecordsTest, AreThereAfterARestart) {
  kv::MemoryStore store;
  const NodeIdentity identity{.cluster = std::string(16, 'c'), .node = NodeId{3}, .incarnation = 7};
  const PartitionId partition{5};
  StorageId copy;
  {
    LocalRecords records(store);
    ASSERT_TRUE(records.Load());
    EXPECT_FALSE(records.identity());
    EXPECT_EQ(records.StoredAs(partition), FirstStorageId(partition));
    ASSERT_TRUE(records.SaveIdentity(identity));
    copy = records.StorageIdOfNextCopy(partition);
    EXPECT_NE(copy, FirstStorageId(partition));
    ASSERT_TRUE(records.Switch(partition, copy, LocalRecords::Old::kSetAside));
  }
  store.Crash(0);
  LocalRecords records(store);
  ASSERT_TRUE(records.Load());
  EXPECT_EQ(records.identity(), identity);
  EXPECT_EQ(records.StoredAs(partition), copy);
  EXPECT_EQ(records.SetAside(), std::vector{FirstStorageId(partition)});
  ASSERT_TRUE(records.DropSetAside(FirstStorageId(partition)));
  EXPECT_TRUE(records.SetAside().empty());
  EXPECT_EQ(records.StoredAs(PartitionId{6}), StorageId{6});
  EXPECT_EQ(PartitionOf(copy), partition);
  EXPECT_NE(records.StorageIdOfNextCopy(partition), copy);
}

TEST(LocalRecordsTest, SizesAreThereAfterARestart) {
  kv::MemoryStore store;
  {
    LocalRecords records(store);
    ASSERT_TRUE(records.Load());
    ASSERT_TRUE(records.SaveSize(PartitionId{5}, 50ULL << 30, /*shared=*/7));
    ASSERT_TRUE(records.SaveSize(PartitionId{6}, 1));
    ASSERT_TRUE(records.SaveSize(PartitionId{6}, 0));
  }
  LocalRecords records(store);
  ASSERT_TRUE(records.Load());
  EXPECT_EQ(records.SizeOf(PartitionId{5}), 50ULL << 30);
  EXPECT_EQ(records.SharedSizeOf(PartitionId{5}), 7U);
  EXPECT_EQ(records.SumOfSizes(), 50ULL << 30);
}

TEST(LocalRecordsTest, ANodeThatJoinsAnewSetsItsDataAside) {
  kv::MemoryStore store;
  const Rejoining joining{
      .before = {NodeId{3}, NodeId{2}}, .incarnation = 7, .addresses = {"a:1", "b:2"}};
  const StorageId copy = NextStorageId(StorageId{5});
  {
    LocalRecords records(store);
    ASSERT_TRUE(records.Load());
    ASSERT_TRUE(records.SaveRejoining(joining));
  }
  store.Crash(0);
  const NodeIdentity identity{.cluster = std::string(16, 'c'), .node = NodeId{4}, .incarnation = 7};
  {
    LocalRecords records(store);
    ASSERT_TRUE(records.Load());
    EXPECT_EQ(records.rejoining(), joining);
    ASSERT_TRUE(records.SaveRejoined(identity, {{StorageId{5}, copy}}));
  }
  store.Crash(0);
  LocalRecords records(store);
  ASSERT_TRUE(records.Load());
  EXPECT_EQ(records.identity(), identity);
  EXPECT_EQ(records.StoredAs(PartitionId{5}), copy);
  EXPECT_EQ(records.SetAside(), std::vector{StorageId{5}});
  EXPECT_EQ(records.rejoining(), joining);
  ASSERT_TRUE(records.ForgetRejoining());
  EXPECT_FALSE(records.rejoining());
}

TEST(LocalRecordsTest, ARecoveryGivesAnotherIdentityAndIsFinishedOnce) {
  kv::MemoryStore store;
  const NodeIdentity identity{.cluster = std::string(16, 'd'), .node = NodeId{3}, .incarnation = 7};
  const RecoveryRest rest{.abandoned = {NodeId{1}, NodeId{4}}, .addresses = {"a:1", "b:2"}};
  kv::WriteBatch batch;
  LocalRecords::PutRecovery(identity, rest, batch);
  ASSERT_TRUE(store.Write(std::move(batch), {.sync = true}));

  LocalRecords records(store);
  ASSERT_TRUE(records.Load());
  EXPECT_EQ(records.identity(), identity);
  EXPECT_EQ(records.recovery(), rest);
  ASSERT_TRUE(records.ForgetRecovery());
  store.Crash(0);
  LocalRecords after(store);
  ASSERT_TRUE(after.Load());
  EXPECT_FALSE(after.recovery());
}

}  // namespace
}  // namespace quorate::cluster
