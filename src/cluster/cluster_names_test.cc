// Repositories that one node removes while others use their names.
#include <gtest/gtest.h>

#include <future>
#include <memory>
#include <utility>

#include "base/fault_point.h"
#include "cluster/testing/cluster_fixture.h"
#include "txn/blocking.h"

namespace quorate::cluster {
namespace {

class ClusterNamesTest : public ClusterTest {
 protected:
  ~ClusterNamesTest() override { EXPECT_TRUE(ArmFaultPoints("")); }

  // Through the last node.
  std::shared_ptr<Repository> CreateForPush() {
    Replicate("other");
    auto [done, result] = World::Promise<World::Found>();
    nodes_[2]->node->CreateRepository({.name = "a", .removed_if_unchanged = true}, std::move(done));
    std::shared_ptr<Repository> created = result.get().value();
    EXPECT_EQ(Read(*nodes_[0], "a", "k"), "nothing");
    EXPECT_EQ(Read(*nodes_[1], "a", "k"), "nothing");
    return created;
  }

  std::future<Status> Release(std::shared_ptr<Repository> repository) {
    auto [done, result] = World::Promise<Status>();
    nodes_[2]->node->ReleaseUnchanged(std::move(repository), std::move(done));
    return std::move(result);
  }

  bool IsListed() { return nodes_[2]->node->ListRepositories().value().size() == 2; }
};

TEST_F(ClusterNamesTest, AChangeThatItsCreatorHasMissedKeepsIt) {
  std::shared_ptr<Repository> created = CreateForPush();
  network_.Pause(AddressOf(2));
  const std::shared_ptr<Repository> other = Open(*nodes_[0], "a");
  txn::Transaction change = other->transactions().Begin({}).value();
  ASSERT_TRUE(change.StageConfig(other->id(), "core.x", std::nullopt, {"1"}));
  ASSERT_TRUE(txn::AwaitCommit(other->transactions(), std::move(change)));

  std::future<Status> released = Release(std::move(created));
  Read(*nodes_[0], "a", "k");  // Meanwhile the paused node looks at its old state.
  network_.Resume(AddressOf(2));

  EXPECT_TRUE(released.get());
  EXPECT_TRUE(IsListed());
  EXPECT_EQ(txn::AwaitSnapshot(other->transactions())
                .value()
                .FindConfig(other->id(), "core.x")
                .value()
                .size(),
            1);
}

TEST_F(ClusterNamesTest, ARemovalThatWasCutOffIsFinished) {
  ASSERT_TRUE(ArmFaultPoints("cluster.remove_after_entry=fail"));
  EXPECT_TRUE(Release(CreateForPush()).get());

  EXPECT_TRUE(Eventually([&] { return !IsListed(); }));
  EXPECT_EQ(FaultPointPassages("cluster.remove_after_entry"), 1);
}

TEST_F(ClusterNamesTest, ADeletionThatHasWaitedSparesTheNextOfThatName) {
  ASSERT_TRUE(ArmFaultPoints("cluster.delete_after_mark=delay:700@1"));
  Replicate("a");
  const auto start_deleting = [this](std::size_t index) {
    auto [done, result] = World::Promise<Status>();
    nodes_[index]->node->DeleteRepository("a", std::move(done));
    return std::move(result);
  };
  std::promise<void> may_close;
  std::promise<void> holds;
  Open(*nodes_[2], "a")
      ->transactions()
      .ReadSnapshot([&holds, until = may_close.get_future()](auto) {
        holds.set_value();
        until.wait();
      });
  holds.get_future().wait();

  std::future<Status> first = start_deleting(1);
  EXPECT_TRUE(Eventually([&] { return nodes_[2]->node->FindOpenRepository("a") == nullptr; }));
  std::future<Status> late = start_deleting(2);
  EXPECT_TRUE(first.get());
  EXPECT_TRUE(nodes_[1]->Create("a"));
  EXPECT_TRUE(Write(*nodes_[1], "a", "k", "new"));
  may_close.set_value();

  late.wait();  // Its answer is about the first repository.
  EXPECT_EQ(Read(*nodes_[2], "a", "k"), "new");
}

}  // namespace
}  // namespace quorate::cluster
