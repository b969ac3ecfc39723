#include "cluster/recovery/recovery_file.h"

#include <gtest/gtest.h>

#include "env/posix/file_system.h"
#include "env/testing/temporary_folder.h"

namespace quorate::cluster {
namespace {

NodeSummary SampleSummary(std::uint64_t node) {
  return {.cluster = std::string(16, 'c'),
          .node = NodeId{node},
          .incarnation = 7,
          .replicas = {{.partition = PartitionId{2},
                        .replica = ReplicaId{node},
                        .last = {.lsn = Lsn{5}, .term = Term{3}},
                        .voters = {ReplicaId{1}, ReplicaId{2}},
                        .damage = "a gap"}},
          .nodes = {{.node = NodeId{1}, .incarnation = 7, .address = "127.0.0.1:1"}},
          .repositories = {{.partition = PartitionId{2}, .name = "project"}}};
}

TEST(RecoveryFileTest, SummariesInAnyOrderMakeTheSameCluster) {
  Survivors one;
  Survivors other;
  for (const std::uint64_t node : {1U, 2U}) {
    ASSERT_TRUE(one.Add(EncodeSummary(SampleSummary(node))));
    ASSERT_TRUE(other.Add(EncodeSummary(SampleSummary(3 - node))));
  }
  EXPECT_EQ(one.nodes(), (std::vector{SampleSummary(1), SampleSummary(2)}));
  EXPECT_EQ(one.cluster(), other.cluster());
  EXPECT_EQ(one.cluster().size(), 16U);
  EXPECT_FALSE(one.Add("{}"));
}

TEST(RecoveryFileTest, KeepsWhatWasDecided) {
  env::PosixFileSystem files;
  const env::TemporaryFolder folder;
  EXPECT_FALSE(LoadRecovery(folder.path(), files).value());

  StoredRecovery recovery{.coordinator = NodeId{2}};
  ASSERT_TRUE(recovery.survivors.Add(EncodeSummary(SampleSummary(2))));
  for (const bool decided : {false, true}) {
    recovery.decided = decided;
    ASSERT_TRUE(SaveRecovery(recovery, folder.path(), files));
    const auto loaded = LoadRecovery(folder.path(), files).value();
    ASSERT_TRUE(loaded);
    EXPECT_EQ(loaded->decided, decided);
    EXPECT_EQ(loaded->coordinator, NodeId{2});
    EXPECT_EQ(loaded->survivors.cluster(), recovery.survivors.cluster());
  }

  ASSERT_TRUE(RemoveRecovery(folder.path(), files));
  EXPECT_FALSE(LoadRecovery(folder.path(), files).value());
}

}  // namespace
}  // namespace quorate::cluster
