// Nodes whose links are slow.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "cluster/testing/cluster_fixture.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

class ClusterPaceTest : public ClusterTest {
 protected:
  void SetRoundTrips(std::chrono::milliseconds time) {
    for (std::size_t i = 0; i < 3; ++i) {
      network_.SetDelay(AddressOf(i), AddressOf((i + 1) % 3), time / 2);
    }
  }
};

TEST_F(ClusterPaceTest, TimeoutsFollowTheRoundTripUntilTheMajorityIsLost) {
  constexpr std::chrono::milliseconds kRoundTrip(700);
  Replicate("a");
  SetRoundTrips(kRoundTrip);
  EXPECT_TRUE(Write(*nodes_[1], "a", "k", "2"));
  EXPECT_EQ(Read(*nodes_[2], "a", "k"), "2");
  const txn::Pace& pace = nodes_[2]->node->meta().pace();
  EXPECT_EQ(&Open(*nodes_[2], "a")->transactions().pace(), &pace);
  EXPECT_TRUE(Eventually([&] { return pace.round() >= kRoundTrip; }));

  network_.Cut(AddressOf(2), AddressOf(0));
  network_.Cut(AddressOf(2), AddressOf(1));
  EXPECT_TRUE(Eventually([&] { return pace.Extend(kRoundTrip) == kRoundTrip; }));
  network_.Heal();
  SetRoundTrips({});
}

TEST_F(ClusterPaceTest, AGroupWithFarMembersFallsAsleep) {
  idle_close_after_ = std::chrono::milliseconds(500);
  Replicate("a");
  std::shared_ptr<Repository> in_use = Open(*nodes_[0], "a");
  ASSERT_TRUE(Write(*nodes_[0], "a", "k", "2"));
  SetRoundTrips(std::chrono::seconds(2));
  ASSERT_TRUE(Write(*nodes_[0], "a", "k", "3"));
  in_use.reset();

  EXPECT_TRUE(Eventually([&] {
    return std::ranges::all_of(nodes_, [](const auto& node) {
      return node->metrics.Value("quorate_partitions_open") == 0;
    });
  }));
  SetRoundTrips({});
}

TEST_F(ClusterPaceTest, TheLoserOfAConflictSeesTheWinner) {
  // No election reorders the two commits, and the wait is long enough for a busy machine.
  configure_ = [](NodeOptions& options) { options.election_timeout = std::chrono::seconds(10); };
  Replicate("a");
  const std::shared_ptr<Repository> repository = Open(*nodes_[0], "a");
  txn::TransactionManager& transactions = repository->transactions();
  ASSERT_TRUE(txn::AwaitSnapshot(transactions));
  txn::Transaction winner = transactions.Begin({}).value();
  ASSERT_TRUE(winner.StageKey("k", "1", "won"));
  SetRoundTrips(std::chrono::milliseconds(200));

  std::string seen;
  EXPECT_TRUE(txn::RunTransaction(transactions, {}, [&](txn::Transaction& loser) {
    if (seen.empty()) {
      transactions.Commit(std::move(winner), [](const Result<txn::CommitOutcome>&) {});
    }
    seen += loser.FindKey("k").value().value_or("") + ";";
    return loser.StageKey("k", std::nullopt, "later");
  }));

  EXPECT_EQ(seen, "1;won;");
  SetRoundTrips({});
}

}  // namespace
}  // namespace quorate::cluster
