// Repositories that one node removes while others use their names.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "base/fault_point.h"
#include "cluster/cluster_admin.h"
#include "cluster/partition/partition.h"
#include "cluster/testing/cluster_fixture.h"
#include "txn/blocking.h"
#include "txn/testing/await_commit.h"

namespace quorate::cluster {
namespace {

class ClusterNamesTest : public ClusterTest {
 public:
  ~ClusterNamesTest() override { EXPECT_TRUE(ArmFaultPoints("")); }

 protected:
  // Through the last node.
  std::shared_ptr<Repository> CreateForPush() {
    Replicate("other");
    auto [done, result] = World::Promise<World::Found>();
    nodes_[2]->node->repositories().Create({.name = "a", .removed_if_unchanged = true},
                                           std::move(done));
    std::shared_ptr<Repository> created = result.get().value();
    EXPECT_EQ(Read(*nodes_[0], "a", "k"), "nothing");
    EXPECT_EQ(Read(*nodes_[1], "a", "k"), "nothing");
    return created;
  }

  std::future<Status> Release(std::shared_ptr<Repository> repository) {
    auto [done, result] = World::Promise<Status>();
    nodes_[2]->node->repositories().ReleaseUnchanged(std::move(repository), std::move(done));
    return std::move(result);
  }

  bool IsListed() { return nodes_[2]->node->repositories().List().value().size() == 2; }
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
    nodes_[index]->node->repositories().Delete("a", std::move(done));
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
  EXPECT_TRUE(Eventually([&] { return nodes_[2]->node->repositories().FindOpen("a") == nullptr; }));
  std::future<Status> late = start_deleting(2);
  EXPECT_TRUE(first.get());
  EXPECT_TRUE(nodes_[1]->Create("a"));
  EXPECT_TRUE(Write(*nodes_[1], "a", "k", "new"));
  may_close.set_value();

  late.wait();  // Its answer is about the first repository.
  EXPECT_EQ(Read(*nodes_[2], "a", "k"), "new");
}

TEST_F(ClusterNamesTest, ADeletionNeedsTheMajorityOfItsGroupOrForce) {
  for (std::size_t index = 0; index < 5; ++index) {
    Start(index);
  }
  World& first = *nodes_[0];
  ASSERT_TRUE(Eventually(
      [&] { return first.node->admin().DescribePartitions()->front().voters.size() == 5; }));
  ASSERT_TRUE(first.Create("a"));
  ASSERT_TRUE(Write(first, "a", "k", "old"));
  for (const NodeId voter : VotersOfLast(first)) {
    if (voter != first.node->id()) {
      Stop(voter.value - 1);
    }
  }

  const Status refused = first.Delete("a");
  ASSERT_FALSE(refused);
  EXPECT_EQ(first.node->repositories().List()->size(), 1U);

  EXPECT_TRUE(Eventually([&] {  // The directory may be choosing a leader.
    auto [done, forced] = World::Promise<Status>();
    first.node->repositories().Delete("a", std::move(done), WithoutMajority::kDelete);
    forced.wait();
    return first.node->repositories().List()->empty();
  }));
  EXPECT_GT(first.logger.Count("deletion forced"), 0);
}

TEST_F(ClusterNamesTest, TheNameOfADeletionThatWasCutOffBecomesFree) {
  Replicate("a");
  {
    const std::shared_ptr<Repository> repository = Open(*nodes_[0], "a");
    txn::Transaction transaction = repository->transactions().Begin({}).value();
    ASSERT_TRUE(transaction.StageRepositoryDelete(repository->id()));
    ASSERT_TRUE(transaction.StageKey(std::string(kRemovedKey), std::nullopt, "deleted"));
    ASSERT_TRUE(txn::AwaitCommit(repository->transactions(), std::move(transaction)));
  }

  EXPECT_TRUE(Eventually([&] { return nodes_[1]->Create("a").has_value(); }));
  EXPECT_EQ(Read(*nodes_[1], "a", "k"), "nothing");
}

TEST_F(ClusterNamesTest, AForkIsNotFoundUntilItIsWhole) {
  Replicate("a");
  Status outcome = Error(Code::kCancelled, "the first one fails");
  const ForkOptions fork{
      .from = "a",
      .to = "b",
      .actor = "test",
      .stage_refs = [&](const auto&, const auto&, txn::Transaction& transaction) {
        EXPECT_FALSE(nodes_[0]->Find("b"));
        EXPECT_FALSE(nodes_[1]->Find("b"));
        EXPECT_TRUE(transaction.StageKey("k", std::nullopt, "forked"));
        return outcome;
      }};

  EXPECT_FALSE(nodes_[0]->node->repositories().Fork(fork));
  EXPECT_FALSE(nodes_[0]->Find("b"));
  outcome = Ok();
  ASSERT_TRUE(nodes_[0]->node->repositories().Fork(fork));
  EXPECT_EQ(Read(*nodes_[1], "b", "k"), "forked");
}

TEST_F(ClusterNamesTest, AnUnfinishedForkIsNotReportedToExist) {
  const PartitionId origin = Replicate("a");
  const auto stage = [&](const auto&, const auto&, txn::Transaction& transaction) {
    const std::string expected = "the creation of repository b has not finished; try again";
    EXPECT_EQ(nodes_[0]->Create("b").error().message(), expected);
    EXPECT_EQ(nodes_[0]->Rename(origin, "b").error().message(), expected);
    return transaction.StageKey("k", std::nullopt, "forked");
  };

  ASSERT_TRUE(nodes_[0]->node->repositories().Fork(
      {.from = "a", .to = "b", .actor = "test", .stage_refs = stage}));

  EXPECT_EQ(nodes_[0]->Create("b").error().message(), "repository b exists already");
}

TEST_F(ClusterNamesTest, ASlowForkEndsOnTheNodeThatIsOnlyACopy) {
  ASSERT_TRUE(Start(0).Create("a"));
  ASSERT_EQ(Read(Start(1), "a", "k"), "nothing");

  const Status forked = nodes_[1]->node->repositories().Fork(
      {.from = "a",
       .to = "b",
       .actor = "test",
       .stage_refs = [](const auto&, const auto&, txn::Transaction& transaction) {
         std::this_thread::sleep_for(
             std::chrono::milliseconds(1500));  // Placement looks three times.
         return transaction.StageKey("k", std::nullopt, "forked");
       }});
  ASSERT_TRUE(forked) << forked.error().ToString();
  EXPECT_EQ(Read(*nodes_[0], "b", "k"), "forked");
}

TEST_F(ClusterNamesTest, ANodeForksWhileAReplicaMovesToIt) {
  Resume("balance");
  const PartitionId origin = Replicate("a");
  World& fourth = Start(3);
  ASSERT_TRUE(Eventually([&] {
    return nodes_[0]->node->admin().MoveReplica(origin, NodeId{1}, NodeId{4}).has_value();
  }));
  ASSERT_NE(Open(fourth, "a"), nullptr);  // The replica serves before it votes.
  const auto stage = [](const auto&, const auto& fork, txn::Transaction& transaction) {
    EXPECT_EQ(fork->transactions().members().voters.size(), 3U);
    return transaction.StageKey("k", std::nullopt, "forked");
  };

  const Status forked = fourth.node->repositories().Fork(
      {.from = "a", .to = "b", .actor = "test", .stage_refs = stage});

  ASSERT_TRUE(forked) << forked.error().ToString();
  EXPECT_EQ(Read(fourth, "b", "k"), "forked");
}

TEST_F(ClusterNamesTest, AForkTakesTheLeadershipBack) {
  Replicate("a");
  Node& node = *nodes_[0]->node;
  int attempts = 0;
  const auto stage = [&](const auto&, const auto& fork, txn::Transaction& transaction) {
    if (++attempts == 1) {
      EXPECT_TRUE(Eventually([&] {
        static_cast<void>(node.admin().TransferLeadership(fork->partition(), NodeId{2}));
        return !fork->transactions().status().leading;
      }));
    } else if (attempts == 2) {  // The commit meets the hand-over itself.
      static_cast<void>(node.admin().TransferLeadership(fork->partition(), NodeId{3}));
    }
    return transaction.StageKey("k", std::nullopt, "forked");
  };

  const Status forked =
      node.repositories().Fork({.from = "a", .to = "b", .actor = "test", .stage_refs = stage});

  ASSERT_TRUE(forked) << forked.error().ToString();
  EXPECT_EQ(Read(*nodes_[2], "b", "k"), "forked");
}

TEST_F(ClusterNamesTest, AForkOutlastsAnElectionDuringItsCommit) {
  Replicate("a");
  std::future<void> restarted;
  const auto stage = [&](const auto&, const auto& fork, txn::Transaction& transaction) {
    if (!restarted.valid()) {  // The leader appends the entry, and steps down without a majority.
      Stop(1);
      Stop(2);
      restarted = std::async(std::launch::async, [this, &transactions = fork->transactions()] {
        EXPECT_TRUE(Eventually([&] { return !transactions.status().leading; }));
        Start(1);
      });
    }
    return transaction.StageKey("k", std::nullopt, "forked");
  };

  const Status forked = nodes_[0]->node->repositories().Fork(
      {.from = "a", .to = "b", .actor = "test", .stage_refs = stage});

  ASSERT_TRUE(forked) << forked.error().ToString();
  restarted.get();
  EXPECT_EQ(Read(*nodes_[1], "b", "k"), "forked");
}

TEST_F(ClusterNamesTest, ANodeThatMissedAForkKeepsItsMajorityAlive) {
  Replicate("a");
  Stop(2);
  const Result<git::SmallPush> push = Push(*nodes_[0], "a", "text");
  ASSERT_TRUE(push);
  ASSERT_TRUE(nodes_[0]->node->repositories().Fork(
      {.from = "a",
       .to = "b",
       .actor = "test",
       .stage_refs = [&](const auto&, const auto& fork, txn::Transaction& transaction) {
         std::this_thread::sleep_for(
             std::chrono::seconds(1));  // Housekeeping looks for objects to remove meanwhile.
         EXPECT_TRUE(transaction.StageRef(
             {.repository = fork->id(),
              .name = "refs/heads/main",
              .expected = std::nullopt,
              .value = txn::RefValue{.id = push->commit, .peeled = std::nullopt, .symref = {}}}));
         return transaction.StageKey("k", std::nullopt, "forked");
       }}));

  Stop(0);
  World& third = Start(2);
  EXPECT_TRUE(Eventually([&] { return Read(third, "b", "k") == "forked"; }));
  EXPECT_TRUE(Open(third, "b")->objects().Find(push->commit, 1000).value());
  EXPECT_EQ(third.logger.Count("replica fenced"), 0);
}

}  // namespace
}  // namespace quorate::cluster
