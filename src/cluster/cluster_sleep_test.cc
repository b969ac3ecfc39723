#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "cluster/cluster_admin.h"
#include "cluster/rpc/calls.h"
#include "cluster/testing/cluster_fixture.h"

namespace quorate::cluster {
namespace {

TEST_F(ClusterTest, ARestartWakesOnlyTheGroupsThatHaveChanged) {
  idle_close_after_ = std::chrono::milliseconds(500);
  Replicate("unchanged");
  ASSERT_TRUE(nodes_[0]->Create("changed"));
  ASSERT_EQ(Read(*nodes_[2], "changed", "k"), "nothing");
  const auto sleeps = [&](std::size_t index) {
    return nodes_[index]->metrics.Value("quorate_partitions_open") == 0;
  };
  const auto applied = [&](std::size_t index, std::size_t group) {
    return nodes_[index]->node->admin().DescribePartitions()->at(group).applied;
  };
  ASSERT_TRUE(Eventually(
      [&] { return sleeps(0) && sleeps(1) && sleeps(2) && applied(0, 1) == applied(2, 1); }));
  const Lsn before = applied(0, 1);
  Stop(2);
  ASSERT_TRUE(Write(*nodes_[0], "changed", "k", "2"));
  ASSERT_TRUE(Eventually([&] { return sleeps(0) && sleeps(1); }));

  Start(2);
  EXPECT_TRUE(Eventually([&] { return applied(2, 2) >= applied(0, 2) && sleeps(2); }));
  EXPECT_EQ(applied(0, 1), before) << "an election would have added an entry";
}

TEST_F(ClusterTest, ATransferOfTheLeadershipWakesTheGroup) {
  idle_close_after_ = std::chrono::milliseconds(500);
  const PartitionId partition = Replicate("a");
  ASSERT_TRUE(Eventually([&] {
    return VotersOf(*nodes_[2], "a") == 3 && std::ranges::all_of(nodes_, [](const auto& node) {
             return node->metrics.Value("quorate_partitions_open") == 0;
           });
  }));
  Node& node = *nodes_[2]->node;
  const NodeId next{node.admin().DescribePartitions()->back().leader.value % 3 + 1};

  EXPECT_TRUE(
      Eventually([&] { return node.admin().TransferLeadership(partition, next).has_value(); }));
}

// Once it is armed, the leader gets no answer to the next call that closes a replica, and no timeout.
struct HeldSleep {
  std::atomic<bool> armed{false};
  std::atomic<std::uint64_t> closed_node{0};
  Callback<Result<std::string>> answer;  // Set before `closed_node`.
};

class SleepHoldingLinks final : public peer::Links {
 public:
  SleepHoldingLinks(std::unique_ptr<peer::Links> inner, std::shared_ptr<HeldSleep> held)
      : inner_(std::move(inner)), held_(std::move(held)) {}

  void Call(NodeId to, peer::Channel channel, std::string method, std::string request,
            std::chrono::milliseconds timeout, Callback<Result<std::string>> done) override {
    if (method == internal::kSleep && DecodeFields<internal::SleepRequest>(request).value().close) {
      done = [held = held_, to, next = std::move(done)](Result<std::string> closed) mutable {
        if (closed && held->armed.exchange(false)) {
          held->answer = std::move(next);
          held->closed_node = to.value;
        } else {
          std::move(next)(std::move(closed));
        }
      };
    }
    inner_->Call(to, channel, std::move(method), std::move(request), timeout, std::move(done));
  }
  void CallAddress(std::string address, std::string method, std::string request,
                   std::chrono::milliseconds timeout, Callback<Result<Answer>> done) override {
    inner_->CallAddress(address, method, request, timeout, std::move(done));
  }
  void Send(NodeId to, peer::Channel channel, std::string message) override {
    inner_->Send(to, channel, std::move(message));
  }
  void SetIdentity(peer::Identity identity) override { inner_->SetIdentity(identity); }
  void SetAddress(NodeId node, std::string address) override { inner_->SetAddress(node, address); }
  std::vector<peer::PeerState> Peers() const override { return inner_->Peers(); }
  bool IsAlive(NodeId node) const override { return inner_->IsAlive(node); }
  void Stop() override { inner_->Stop(); }

 private:
  const std::unique_ptr<peer::Links> inner_;
  const std::shared_ptr<HeldSleep> held_;
};

class FallingAsleepTest : public ClusterTest {
 protected:
  FallingAsleepTest() {
    idle_close_after_ = std::chrono::milliseconds(500);
    configure_ = [held = held_](NodeOptions& options) {
      options.links = [held, make = options.links](
                          peer::Identity& self,
                          peer::Handlers handlers) -> Result<std::unique_ptr<peer::Links>> {
        std::unique_ptr<peer::Links> inner = QUORATE_TRY(make(self, std::move(handlers)));
        return std::unique_ptr<peer::Links>(
            std::make_unique<SleepHoldingLinks>(std::move(inner), held));
      };
    };
  }

  // REQUIRES: the first two nodes run, and no other.
  void ReadOnTheClosedMember() {
    const auto both_sleep = [this] {
      return nodes_[0]->metrics.Value("quorate_partitions_open") == 0 &&
             nodes_[1]->metrics.Value("quorate_partitions_open") == 0;
    };
    ASSERT_TRUE(Eventually(both_sleep));
    held_->armed = true;
    EXPECT_EQ(Read(*nodes_[0], "a", "k"), "1");
    ASSERT_TRUE(Eventually([this] { return held_->closed_node != 0; }));

    EXPECT_EQ(Read(*nodes_[held_->closed_node - 1], "a", "k"), "1");
    std::move(held_->answer)(std::string());
    EXPECT_TRUE(Eventually(both_sleep));
  }

  const std::shared_ptr<HeldSleep> held_ = std::make_shared<HeldSleep>();
};

TEST_F(FallingAsleepTest, AVoterWakesWhileItsLeaderWaits) {
  Replicate("a");
  ASSERT_TRUE(Eventually([&] { return VotersOf(*nodes_[1], "a") == 3; }));
  Stop(2);

  ReadOnTheClosedMember();
}

TEST_F(FallingAsleepTest, ALearnerWakesWhileItsLeaderWaits) {
  Start(0);
  Start(1);
  ASSERT_TRUE(nodes_[0]->Create("a"));
  ASSERT_TRUE(Write(*nodes_[0], "a", "k", "1"));
  ASSERT_EQ(Read(*nodes_[1], "a", "k"), "1");

  ReadOnTheClosedMember();
}

TEST_F(ClusterTest, AnIdleGroupReplacesItsLostLeader) {
  Replicate("a");
  const auto leader = [&] { return nodes_[2]->node->admin().DescribePartitions()->back().leader; };
  ASSERT_TRUE(Eventually([&] { return leader() != NodeId{}; }));
  const std::size_t lost = leader().value - 1;
  std::this_thread::sleep_for(std::chrono::seconds(2));  // Until it needs no heartbeats.

  network_.Kill(AddressOf(lost));  // It hands nothing over.
  Stop(lost);
  World& other = *nodes_[(lost + 1) % 3];
  EXPECT_TRUE(Write(other, "a", "k", "2"));
}

TEST_F(ClusterTest, ARepositoryThatWasClosedAloneGetsItsCopyWhenTheOtherNodeReturns) {
  idle_close_after_ = std::chrono::milliseconds(500);
  Start(0);
  Start(1);
  Stop(1);
  ASSERT_TRUE(
      Eventually([&] { return !nodes_[0]->node->membership().DescribeNodes().back().alive; }));
  ASSERT_TRUE(nodes_[0]->Create("a"));
  ASSERT_TRUE(Eventually([&] { return nodes_[0]->metrics.Value("quorate_partitions_open") == 0; }));

  Start(1);
  EXPECT_TRUE(Eventually([&] { return VotersOf(*nodes_[1], "a") == 1; }));
}

TEST_F(ClusterTest, AGroupStaysAwakeWhileAMemberCopiesIt) {
  idle_close_after_ = std::chrono::milliseconds(500);
  configure_ = [](NodeOptions& options) { options.copy_bytes_per_second = 1; };  // It never ends.
  World& source = Start(0);
  ASSERT_TRUE(source.Create("a"));
  ASSERT_TRUE(Push(source, "a", "text"));
  std::shared_ptr<Repository> in_use = Open(source, "a");
  Start(1);
  ASSERT_TRUE(Eventually([&] {
    const auto cluster = nodes_[1]->node->admin().DescribeCluster();
    return cluster && !cluster->transfers.empty();
  }));
  const std::weak_ptr<Repository> open = std::exchange(in_use, nullptr);

  const auto rounds = [&source] {
    return source.metrics.Value("quorate_task_runs_total", {{"task", "hibernate"}}).value();
  };
  const auto before = rounds();
  ASSERT_TRUE(Eventually([&] { return rounds() > before + 10; }));

  EXPECT_FALSE(open.expired());
}

TEST_F(ClusterTest, RequestsWaitUntilOtherGroupsSleep) {
  configure_ = [](NodeOptions& options) { options.open_partitions_max = 4; };
  Replicate("first");

  for (int i = 0; i < 25; ++i) {
    const World::Found created = nodes_[0]->Create("r" + std::to_string(i));
    ASSERT_TRUE(created) << i << ": " << created.error().ToString();
  }

  std::vector<std::future<World::Found>> readers(20);  // Only the first of them needs space.
  for (std::future<World::Found>& reader : readers) {
    reader = std::async(std::launch::async, [this] { return nodes_[0]->Find("first"); });
  }
  for (std::future<World::Found>& reader : readers) {
    EXPECT_TRUE(reader.get());
  }
}

TEST_F(ClusterTest, AGroupThatGrowsJustBeforeItSleepsIsMeasured) {
  idle_close_after_ = std::chrono::milliseconds(500);
  Replicate("grows");
  for (const std::uint64_t mebibytes : {2U, 4U}) {
    std::string noise;
    while (noise.size() < 2 << 20) {
      noise += Sha256(std::to_string(mebibytes * 10'000'000 + noise.size())).view();
    }
    ASSERT_TRUE(Push(*nodes_[0], "grows", noise));
    ASSERT_TRUE(Eventually([&] {
      const Result<NodeLoad> load = nodes_[0]->node->admin().DescribeLoad(NodeId{2});
      return load && load->bytes > mebibytes << 20 &&
             nodes_[0]->metrics.Value("quorate_partitions_open") == 0;
    })) << mebibytes;
  }
}

}  // namespace
}  // namespace quorate::cluster
