#include "cluster/placement/replica_sizes.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "cluster/testing/world.h"
#include "env/testing/temporary_folder.h"
#include "kv/testing/memory_store.h"

namespace quorate::cluster {
namespace {

class ReplicaSizesTest : public testing::Test {
 protected:
  static NodeStores MakeStores(const NodeEnv& env) {
    NodeStores stores;
    stores.store = std::make_unique<kv::MemoryStore>();
    stores.logs = std::make_unique<log::LogStore>(*stores.store, env.storage.NewStrand(),
                                                  log::LogStoreOptions{}, env.logger, env.metrics);
    return stores;
  }
  void SetUp() override { ASSERT_TRUE(records_.Load()); }
  std::string FolderOf(StorageId storage_id) const {
    return folder_.path() + "/" + std::to_string(storage_id.value);
  }
  void SetAside(StorageId storage_id, std::size_t pack_bytes, std::size_t lfs_bytes) {
    for (const auto& [name, bytes] : {std::pair("/objects", pack_bytes), {"/lfs", lfs_bytes}}) {
      ASSERT_TRUE(env_.files.CreateDirectories(FolderOf(storage_id) + name));
      ASSERT_TRUE(
          env_.files.WriteFile(FolderOf(storage_id) + name + "/file", std::string(bytes, 'x')));
    }
    ASSERT_TRUE(records_.SaveRejoined({}, {{storage_id, NextStorageId(storage_id)}}));
  }

  const env::TemporaryFolder folder_;
  World world_{folder_.path(), LogMode::kRaft};
  const NodeEnv env_ = world_.env();
  const NodeStores stores_ = MakeStores(env_);
  LocalRecords records_{*stores_.store};
  const std::unique_ptr<env::Strand> strand_ = env_.storage.NewStrand();
  const Catalog catalog_{*strand_, {}};
  ReplicaSizes sizes_{{env_, stores_, records_, catalog_,
                       [this](StorageId storage_id) { return FolderOf(storage_id); }}};
};

TEST_F(ReplicaSizesTest, ARecordWithoutAReplicaIsDropped) {
  ASSERT_TRUE(stores_.logs->Install(StorageId{5}, {.replica = ReplicaId{7}}, {}, {}, ""));
  ASSERT_TRUE(records_.SaveSize(PartitionId{5}, 1ULL << 30));
  ASSERT_TRUE(records_.SaveSize(PartitionId{6}, 1ULL << 30));
  sizes_.Poll({}, {});
  EXPECT_EQ(records_.SizeOf(PartitionId{5}), 1ULL << 30);
  EXPECT_EQ(records_.SizeOf(PartitionId{6}), 0U);
}

TEST_F(ReplicaSizesTest, AFormerReplicaCountsUntilItsCopyIsThere) {
  EXPECT_EQ(sizes_.MeasureLargestFormer(), 0U);
  ASSERT_NO_FATAL_FAILURE(SetAside(StorageId{5}, 1 << 20, 2 << 20));
  ASSERT_NO_FATAL_FAILURE(SetAside(StorageId{6}, 2 << 20, 0));
  EXPECT_EQ(sizes_.MeasureLargestFormer(), 3U << 20);

  ASSERT_TRUE(stores_.logs->Install(records_.StoredAs(PartitionId{5}), {.replica = ReplicaId{7}},
                                    {}, {}, ""));
  EXPECT_EQ(sizes_.MeasureLargestFormer(), 2U << 20);

  ASSERT_TRUE(records_.DropSetAside(StorageId{6}));
  EXPECT_EQ(sizes_.MeasureLargestFormer(), 0U);
}

}  // namespace
}  // namespace quorate::cluster
