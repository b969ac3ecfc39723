// Repositories whose names change while nodes use them, or are away.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "cluster/testing/cluster_fixture.h"
#include "txn/blocking.h"

namespace quorate::cluster {
namespace {

class ClusterRenameTest : public ClusterTest {
 protected:
  static World::Found CreateReusing(World& node, const std::string& name) {
    auto [done, result] = World::Promise<World::Found>();
    node.node->repositories().Create({.name = name, .reuses_name = true}, std::move(done));
    return result.get();
  }
  // A creation is acknowledged shortly before the repository can be renamed.
  static bool RenameSoon(World& node, PartitionId partition, const std::string& to) {
    return Eventually([&] { return node.Rename(partition, to).has_value(); });
  }
};

// The keys of an entry are sorted, so the new name is applied before the old one, and after it.
TEST_F(ClusterRenameTest, OpenReplicasStayAndTakeTheName) {
  const PartitionId partition = Replicate("m");
  const std::shared_ptr<Repository> held = Open(*nodes_[2], "m");

  for (const char* name : {"a", "z", "m"}) {
    ASSERT_TRUE(RenameSoon(*nodes_[0], partition, name));
    ASSERT_TRUE(txn::AwaitSnapshot(nodes_[2]->node->meta()));
    EXPECT_EQ(held->name(), name);
    EXPECT_EQ(nodes_[2]->node->catalog().FindName(partition), name);
    EXPECT_EQ(nodes_[2]->Find("m").value(), held);
    EXPECT_TRUE(World::Write(*held, name, "1"));
  }
  EXPECT_FALSE(held->closing().stop_requested());
  EXPECT_THAT(nodes_[2]->node->access().FormerNames("m"), ::testing::ElementsAre("a", "z"));
}

TEST_F(ClusterRenameTest, ANodeThatMissedASwapKeepsBothReplicas) {
  const PartitionId first = Replicate("a");
  const PartitionId second = nodes_[0]->Create("b").value()->partition();
  ASSERT_TRUE(Write(*nodes_[0], "b", "k", "2"));
  EXPECT_EQ(Read(*nodes_[2], "b", "k"), "2");
  const std::shared_ptr<Repository> held_first = Open(*nodes_[2], "a");
  const std::shared_ptr<Repository> held_second = Open(*nodes_[2], "b");
  network_.Pause(AddressOf(2));

  ASSERT_TRUE(RenameSoon(*nodes_[0], first, "spare"));
  ASSERT_TRUE(Eventually([&] { return nodes_[0]->Rename(second, "a", true).has_value(); }));
  ASSERT_TRUE(nodes_[0]->Rename(first, "b", true));
  network_.Resume(AddressOf(2));

  ASSERT_TRUE(Eventually([&] { return nodes_[2]->node->catalog().FindName(first) == "b"; }));
  EXPECT_EQ(Open(*nodes_[2], "b"), held_first);
  EXPECT_EQ(Open(*nodes_[2], "spare"), held_first);
  EXPECT_EQ(Open(*nodes_[2], "a"), held_second);
  EXPECT_EQ(Read(*nodes_[2], "a", "k"), "2");
  EXPECT_EQ(Read(*nodes_[2], "b", "k"), "1");
}

TEST_F(ClusterRenameTest, AFormerNameIsTakenOnlyOnRequest) {
  World& node = Start(0);
  const PartitionId first = node.Create("a").value()->partition();
  const PartitionId second = node.Create("other").value()->partition();
  ASSERT_TRUE(RenameSoon(node, first, "b"));
  ASSERT_TRUE(RenameSoon(node, second, "c"));
  node.Close();
  ASSERT_TRUE(node.Open());

  EXPECT_EQ(node.Create("a").error().code(), Code::kAlreadyExists);
  EXPECT_EQ(node.Rename(second, "a").error().code(), Code::kAlreadyExists);
  EXPECT_EQ(node.Rename(second, "b", true).error().code(), Code::kAlreadyExists);
  EXPECT_EQ(node.Find("a").value()->partition(), first);

  const PartitionId third = CreateReusing(node, "a").value()->partition();
  EXPECT_EQ(node.Find("a").value()->partition(), third);
  ASSERT_TRUE(node.Delete("a"));
  EXPECT_EQ(node.Find("a").error().code(), Code::kNotFound);
}

TEST_F(ClusterRenameTest, ADeletionNeedsThePresentNameAndFreesTheFormerOnes) {
  const PartitionId partition = Replicate("a");
  ASSERT_TRUE(RenameSoon(*nodes_[0], partition, "b"));
  ASSERT_TRUE(nodes_[1]->Rename(partition, "c"));

  EXPECT_EQ(nodes_[1]->Delete("a").error().code(), Code::kNotFound);
  ASSERT_TRUE(nodes_[1]->Delete("c"));
  ASSERT_TRUE(nodes_[1]->Create("c"));

  EXPECT_EQ(nodes_[1]->Find("a").error().code(), Code::kNotFound);
  EXPECT_TRUE(nodes_[1]->Create("b"));
}

}  // namespace

}  // namespace quorate::cluster
