#include "cluster/recovery/damaged_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "env/posix/file_system.h"
#include "env/testing/temporary_folder.h"

namespace quorate::cluster {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Of node 2, whose replicas are 2.
ReplicaSummary ReplicaWith(PartitionId partition, std::vector<ReplicaId> voters) {
  return {.partition = partition,
          .replica = ReplicaId{2},
          .last = {},
          .voters = std::move(voters),
          .damage = ""};
}

NodeSummary SummaryOf(std::vector<ReplicaSummary> replicas) {
  NodeSummary summary{.cluster = "c",
                      .node = NodeId{2},
                      .incarnation = 2,
                      .replicas = std::move(replicas),
                      .nodes = {},
                      .repositories = {}};
  for (std::uint64_t id = 1; id <= 3; ++id) {
    summary.nodes.push_back(
        {.node = NodeId{id}, .incarnation = id, .address = "address " + std::to_string(id)});
  }
  return summary;
}

const std::vector<ReplicaId> kThree{ReplicaId{1}, ReplicaId{2}, ReplicaId{3}};

TEST(DamagedLogTest, TwoOtherVotersOfEachGroupHaveEverything) {
  EXPECT_THAT(OthersWithEverything(SummaryOf({ReplicaWith(kMetaPartition, kThree)})),
              ElementsAre("address 1", "address 3"));
}

TEST(DamagedLogTest, AReplicaThatDoesNotVoteHasAcknowledgedNothing) {
  EXPECT_THAT(OthersWithEverything(SummaryOf({ReplicaWith(kMetaPartition, {ReplicaId{1}})})),
              ElementsAre("address 1", "address 3"));
}

TEST(DamagedLogTest, APersonDecidesIfOneGroupMayNeedThisNode) {
  for (const std::vector<ReplicaId>& voters :
       {std::vector{ReplicaId{2}}, std::vector{ReplicaId{1}, ReplicaId{2}},
        std::vector<ReplicaId>{}}) {  // The last: its members are being changed.
    EXPECT_THAT(OthersWithEverything(SummaryOf(
                    {ReplicaWith(kMetaPartition, kThree), ReplicaWith(PartitionId{2}, voters)})),
                IsEmpty());
  }
  ReplicaSummary unreadable = ReplicaWith(kMetaPartition, kThree);
  unreadable.damage = "a gap";
  EXPECT_THAT(OthersWithEverything(SummaryOf({unreadable})), IsEmpty());
  EXPECT_THAT(OthersWithEverything(SummaryOf({})), IsEmpty());
}

class DamagedStoreTest : public ::testing::Test {
 protected:
  DamagedStoreTest() {
    EXPECT_TRUE(files_.CreateDirectories(data_->database()));
    Put("db/000001.sst", "table");
    Put("db/000002.log", "damaged log");
  }

  void Put(const std::string& name, const std::string& contents) {
    ASSERT_TRUE(files_.WriteFile(data_->path() + "/" + name, contents));
  }
  std::string Kept(const std::string& name) {
    return files_.ReadFile(data_->damaged_store() + "/" + name).value();
  }

  env::PosixFileSystem files_;
  env::TemporaryFolder folder_;
  std::unique_ptr<DataDirectory> data_ = DataDirectory::Open(folder_.path(), files_).value();
};

TEST_F(DamagedStoreTest, ItIsKeptAsItWas) {
  ASSERT_TRUE(KeepDamagedStore(*data_, files_));
  Put("db/000002.log", "");
  ASSERT_TRUE(files_.RemoveAll(data_->database() + "/000001.sst"));

  EXPECT_EQ(Kept("000001.sst"), "table");
  EXPECT_EQ(Kept("000002.log"), "damaged log");
}

TEST_F(DamagedStoreTest, AnInterruptedOpeningKeepsTheFirstCopyAndALaterDamageMakesANewOne) {
  ASSERT_TRUE(KeepDamagedStore(*data_, files_));
  ASSERT_TRUE(MarkLostWrites(*data_, {"a:1", "b:2"}, files_));
  Put("db/000002.log", "cut");
  ASSERT_TRUE(KeepDamagedStore(*data_, files_));
  EXPECT_EQ(Kept("000002.log"), "damaged log");

  const LostWrites lost = FindLostWrites(*data_, files_).value();
  EXPECT_TRUE(lost.any);
  EXPECT_THAT(lost.others, ElementsAre("a:1", "b:2"));

  ASSERT_TRUE(files_.RemoveAll(data_->lost_writes()));
  EXPECT_FALSE(FindLostWrites(*data_, files_).value().any);
  ASSERT_TRUE(KeepDamagedStore(*data_, files_));
  EXPECT_EQ(Kept("000002.log"), "cut");
}

}  // namespace
}  // namespace quorate::cluster
