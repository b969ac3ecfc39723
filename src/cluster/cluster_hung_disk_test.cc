// A node of a cluster whose volume of objects hangs, while its log works.
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <string>
#include <vector>

#include "cluster/testing/cluster_fixture.h"
#include "env/testing/file_system_wrapper.h"
#include "env/wait.h"

namespace quorate::cluster {
namespace {

class HangingObjects final : public env::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  Status Sync(const std::string& path) override {
    if (hangs && path.contains("/partitions")) {
      answers.Wait();
    }
    return below().Sync(path);
  }

  std::atomic<bool> hangs{false};
  env::Event answers;
};

class ClusterHungDiskTest : public ClusterTest {
 protected:
  // The first node has that volume, and leads the repository "a".
  void SetUp() override {
    configure_ = [](NodeOptions& options) {
      options.objects.inline_bytes_max = 1;
      options.on_fatal = [](const Error&) {};
    };
    World& first = Prepare(0);
    first.node = Node::Open(first.options, first.EnvWith(disk_, launcher_, first.logger)).value();
    Start(1);
    Start(2);
    ASSERT_TRUE(Eventually([&] { return VotersOfLast(first).size() == 3; }));
    ASSERT_TRUE(first.Create("a"));
    ASSERT_TRUE(Write(first, "a", "k", "1"));
    ASSERT_EQ(Read(*nodes_[1], "a", "k"), "1");
    ASSERT_EQ(Read(*nodes_[2], "a", "k"), "1");
  }
  void TearDown() override {
    disk_.answers.Set();
    Stop(0);
  }

  env::PosixFileSystem files_;
  HangingObjects disk_{files_};
};

TEST_F(ClusterHungDiskTest, PushesAndForksThroughAnotherNodeDoNotWaitForIt) {
  disk_.hangs = true;
  // More than the node has threads for.
  std::vector<std::future<bool>> pushes(8);
  for (std::size_t i = 0; i < pushes.size(); ++i) {
    pushes[i] = std::async(std::launch::async, [this, i] {
      return Push(*nodes_[1], "a", std::to_string(i)).has_value();
    });
  }
  for (std::future<bool>& push : pushes) {
    EXPECT_TRUE(push.get());
  }

  const auto stage = [](const auto&, const auto&, txn::Transaction& transaction) {
    return transaction.StageKey("k", std::nullopt, "forked");
  };
  const Status forked = nodes_[1]->node->repositories().Fork(
      {.from = "a", .to = "b", .actor = "test", .stage_refs = stage});
  ASSERT_TRUE(forked) << forked.error().ToString();

  disk_.answers.Set();
  EXPECT_TRUE(Eventually([&] { return Read(*nodes_[0], "b", "k") == "forked"; }));
}

TEST_F(ClusterHungDiskTest, AnIdleNodeNamesTheVolumeUntilItAnswers) {
  disk_.hangs = true;
  Node& node = *nodes_[0]->node;
  EXPECT_TRUE(Eventually([&] {
    const Status ready = node.membership().CheckContact();
    return !ready && ready.error().message().ends_with("DIR/partitions (objects)");
  }));
  EXPECT_FALSE(node.admin().DescribeCluster()->nodes.front().problems.empty());

  disk_.answers.Set();
  EXPECT_TRUE(Eventually([&] { return node.membership().CheckContact().has_value(); }));
}

}  // namespace
}  // namespace quorate::cluster
