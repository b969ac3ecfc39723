// Nodes keep their identities and find each other, whatever happens to their disks and addresses.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <memory>
#include <string>

#include "cluster/testing/cluster_fixture.h"

namespace quorate::cluster {
namespace {

TEST_F(ClusterTest, AnOldCopyIsNoticedAfterARestartOfAllNodes) {
  configure_ = [](NodeOptions& options) { options.sync_interval = std::chrono::hours(1); };
  ReplicateAndCloseLast("a");
  const std::string data = nodes_[2]->options.data_directory;
  std::filesystem::copy(data, data + ".old", std::filesystem::copy_options::recursive);
  Start(2);
  Stop(1);  // Each commit needs the last node now.
  for (const char* value : {"2", "3", "4", "5"}) {
    ASSERT_TRUE(Write(*nodes_[0], "a", "k", value));
  }
  Stop(2);
  Stop(0);
  std::filesystem::remove_all(data);
  std::filesystem::rename(data + ".old", data);

  Start(0);
  const auto noticed = std::make_shared<std::atomic<bool>>(false);
  Prepare(2).options.on_old_copy = [noticed] { *noticed = true; };
  Start(*nodes_[2]);
  EXPECT_TRUE(Eventually([&] { return noticed->load(); }));
}

TEST_F(ClusterTest, ANodeWithADamagedDirectorySaysHowToReplaceIt) {
  ReplicateAndCloseLast("a");
  ASSERT_TRUE(nodes_[2]->DamageNewestEntry(kMetaPartition));
  Stop(0);  // So nobody tells it that it has peers.
  Stop(1);

  const Status opened = Prepare(2).Open();

  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().message(), ::testing::HasSubstr("`quorate cluster remove-node 3`"));
}

TEST_F(ClusterTest, ANodeComesBackAtAnotherAddress) {
  ReplicateAndCloseLast("a");
  ASSERT_TRUE(Write(*nodes_[0], "a", "k", "2"));

  World& moved = Prepare(2);
  moved.options.peer_address = "elsewhere";
  moved.options.join = {};
  EXPECT_EQ(Read(Start(moved), "a", "k"), "2");
  EXPECT_TRUE(Eventually([&] {
    return nodes_[1]->node->membership().DescribeNodes().back().peer_address == "elsewhere";
  }));
}

TEST_F(ClusterTest, ACopyFromBeforeOthersJoinedIsNoticed) {
  const std::string data = Start(0).options.data_directory;
  Stop(0);
  std::filesystem::copy(data, data + ".old", std::filesystem::copy_options::recursive);
  Replicate("a");
  Stop(0);
  std::filesystem::remove_all(data);
  std::filesystem::rename(data + ".old", data);

  const auto noticed = std::make_shared<std::atomic<bool>>(false);
  Prepare(0).options.on_old_copy = [noticed] { *noticed = true; };
  Start(*nodes_[0]);
  EXPECT_TRUE(Eventually([&] { return noticed->load(); }));
}

TEST_F(ClusterTest, ReplicasWithDifferentHistoriesDoNotBothGoOn) {
  Replicate("a");
  const std::string data = nodes_[0]->options.data_directory;
  Stop(2);
  Stop(0);
  std::filesystem::copy(data, data + ".old", std::filesystem::copy_options::recursive);
  ASSERT_TRUE(Write(Start(0), "a", "k", "one side"));
  ASSERT_EQ(Read(*nodes_[1], "a", "k"), "one side");
  Stop(0);
  Stop(1);
  std::filesystem::remove_all(data);
  std::filesystem::rename(data + ".old", data);
  Start(0);
  ASSERT_TRUE(Write(Start(2), "a", "k", "other side"));
  Stop(2);
  Stop(0);

  Start(2);  // Whoever is elected needs the other one for its first commit.
  Start(1);
  EXPECT_TRUE(Eventually([&] {
    static_cast<void>(nodes_[1]->Find("a"));
    return nodes_[1]->logger.Count("replica fenced") + nodes_[2]->logger.Count("replica fenced") >
           0;
  }));
}

}  // namespace
}  // namespace quorate::cluster
