#include "cluster/placement/replica_sizes.h"

#include <gtest/gtest.h>

#include <memory>

#include "cluster/testing/world.h"
#include "env/testing/temporary_folder.h"
#include "kv/testing/memory_store.h"

namespace quorate::cluster {
namespace {

TEST(ReplicaSizesTest, ARecordWithoutAReplicaIsDropped) {
  const env::TemporaryFolder folder;
  World world(folder.path(), LogMode::kRaft);
  const NodeEnv env = world.env();
  NodeStores stores;
  stores.store = std::make_unique<kv::MemoryStore>();
  stores.logs = std::make_unique<log::LogStore>(*stores.store, env.storage.NewStrand(),
                                                log::LogStoreOptions{}, env.logger, env.metrics);
  ASSERT_TRUE(stores.logs->Join(PartitionId{5}, {.replica = ReplicaId{7}}));
  LocalRecords records(*stores.store);
  ASSERT_TRUE(records.Load());
  ASSERT_TRUE(records.SaveSize(PartitionId{5}, 1ULL << 30));
  ASSERT_TRUE(records.SaveSize(PartitionId{6}, 1ULL << 30));
  const auto strand = env.storage.NewStrand();
  const Catalog catalog(*strand, {});
  ReplicaSizes({env, stores, records, catalog, nullptr}).Poll({}, {});
  EXPECT_EQ(records.sizes(), (LocalRecords::Sizes{{PartitionId{5}, 1ULL << 30}}));
}

}  // namespace
}  // namespace quorate::cluster
