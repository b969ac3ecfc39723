// The tables and judges of several nodes, which exchange their reports in rounds.
#include "cluster/liveness/peer_table.h"

#include <gtest/gtest.h>

#include <set>
#include <utility>

#include "cluster/liveness/handicap_judge.h"

namespace quorate::cluster {
namespace {

using std::chrono::milliseconds;

class PeerTableTest : public ::testing::Test {
 protected:
  using Id = std::uint64_t;
  struct Member {
    PeerTable table;
    HandicapJudge judge;
    HealthReport report{.run = 1, .sync_time = milliseconds(1)};
    milliseconds distance{0};  // Adds to each of its round trips.
    bool away = false;
  };

  PeerTableTest() {
    for (const Id id : {1U, 2U, 3U}) {
      nodes_[id].report.ports = {"http:" + std::to_string(id), "grpc:" + std::to_string(id)};
    }
    Pass(10);
  }

  void Pass(int rounds) {
    for (; rounds > 0; --rounds) {
      for (auto& [id, node] : nodes_) {
        RunRound(id, node);
      }
    }
  }

  void RunRound(Id id, Member& node) {
    std::vector<peer::PeerState> peers;
    for (const auto& [other_id, other] : nodes_) {
      if (other_id != id) {
        peers.push_back({NodeId{other_id}, "peer:1",
                         !node.away && !other.away && cut_ != std::set{id, other_id}});
      }
    }
    node.table.BeginRound(peers);
    node.judge.Judge(NodeId{id}, node.report, node.table.ListReports());
    for (const peer::PeerState& peer : peers) {
      if (const Member& other = nodes_.at(peer.node.value); peer.alive) {
        node.table.NoteAnswer(peer.node,
                              {.report = DecodeHealth(EncodeHealth(other.report)).value(),
                               .round_trip = node.distance + other.distance});
      }
    }
    for (const PeerTable::Probe& probe : node.table.BeginProbes()) {
      node.table.NoteProbe(probe, probe.address != blocked_);
    }
    node.report.links = node.table.ListLinks();
    node.report.handicaps = node.judge.handicaps();
    node.report.all_slow = node.judge.all_slow();
  }

  void Interrupt(Id id, bool restarts) {
    nodes_[id].away = true;
    Pass(4);
    nodes_[id].away = false;
    nodes_[id].report.run += restarts ? 1 : 0;
    Pass(4);
  }

  std::string Handicaps() const {
    std::string text;
    for (const auto& [id, node] : nodes_) {
      for (const Handicap& handicap : node.report.handicaps) {
        text += std::to_string(id) + " " + handicap.kind;
      }
    }
    return text;
  }
  // As node 1 sees them.
  Fitness FitnessOf(Id id) { return nodes_[1].table.FitnessOf(NodeId{id}); }
  ForwardingRank RankOf(Id id) { return nodes_[1].table.RankOf(NodeId{id}); }
  LinkDescription LastLink() { return nodes_[1].table.ListLinks().back(); }

  std::map<Id, Member> nodes_;
  std::set<Id> cut_;
  std::string blocked_;
};

TEST_F(PeerTableTest, ASlowNodeIsAvoidedSoonAndTrustedLate) {
  nodes_[3].report.sync_time = milliseconds(100);
  Pass(5);
  EXPECT_EQ(Handicaps(), "3 slow");
  EXPECT_EQ(FitnessOf(3), Fitness::kHandicapped);
  EXPECT_LT(RankOf(2), RankOf(3));
  nodes_[3].report.sync_time = milliseconds(1);
  Pass(25);
  EXPECT_EQ(FitnessOf(3), Fitness::kUnproven);
  Pass(10);
  EXPECT_EQ(FitnessOf(3), Fitness::kFit);
}

TEST_F(PeerTableTest, AFastLogThatBecomesAHundredTimesSlowerIsAHandicap) {
  for (auto& [id, node] : nodes_) {
    node.report.log_sync_time = std::chrono::microseconds(id == 3 ? 15'000 : 150);
    node.report.sync_time = node.report.log_sync_time + milliseconds(2);
  }
  Pass(5);
  EXPECT_EQ(Handicaps(), "3 slow");
}

TEST_F(PeerTableTest, ShortAndSmallDelaysAreNoHandicap) {
  for (int burst = 0; burst < 10; ++burst) {
    nodes_[3].distance = milliseconds(burst % 2 == 0 ? 500 : 15);
    nodes_[3].report.sync_time = nodes_[3].distance;
    Pass(3);
    EXPECT_EQ(Handicaps(), "");
  }
}

TEST_F(PeerTableTest, NodesThatAreAllSlowAndFarStayFit) {
  for (auto& [id, node] : nodes_) {
    node.report.sync_time = milliseconds(1500);
    node.report.slow_log = true;
    node.distance = milliseconds(300);
    Pass(2);
  }
  Pass(10);
  EXPECT_EQ(Handicaps(), "");
  EXPECT_EQ(FitnessOf(3), Fitness::kFit);
  EXPECT_TRUE(nodes_[3].report.Problems().empty());

  nodes_[3].report.hung_disk = true;
  nodes_[3].report.disk_problem = "its volume hangs";
  Pass(1);
  EXPECT_EQ(nodes_[1].table.FindReport(NodeId{3})->Problems().at(0).text, "its volume hangs");
  EXPECT_EQ(RankOf(3).risk, ForwardingRank::Risk::kFails);
}

TEST_F(PeerTableTest, AFarNodeIsNeverFitAfterItsStart) {
  nodes_[4].distance = milliseconds(150);
  for (int round = 0; round < 20; ++round) {
    Pass(1);
    EXPECT_NE(FitnessOf(4), Fitness::kFit) << round;
  }
  EXPECT_EQ(Handicaps(), "4 far");
  EXPECT_EQ(RankOf(2), RankOf(3));
  EXPECT_LT(RankOf(2), RankOf(4));
}

TEST_F(PeerTableTest, OnlyTheNodeThatFlapsIsBlamed) {
  Interrupt(3, /*restarts=*/false);
  Interrupt(3, /*restarts=*/false);
  EXPECT_EQ(Handicaps(), "");
  Interrupt(3, /*restarts=*/false);
  Pass(20);
  EXPECT_EQ(Handicaps(), "3 flapping");
  EXPECT_EQ(nodes_[3].report.links.front().losses, 0U);
  Pass(45);
  EXPECT_EQ(FitnessOf(3), Fitness::kFit);
  Pass(300);
  EXPECT_EQ(LastLink().losses, 0U);
}

TEST_F(PeerTableTest, AFlappingLinkIsReportedAndBlamesNoNode) {
  for (int flap = 0; flap < 3; ++flap) {
    cut_ = {1, 3};
    Pass(4);
    cut_.clear();
    Pass(4);
  }
  EXPECT_TRUE(LastLink().flapping);
  EXPECT_EQ(Handicaps(), "");
}

TEST_F(PeerTableTest, ADetourBringsReportsAndIsNoFlapping) {
  cut_ = {1, 3};
  for (int round = 0; round < 10; ++round) {
    Pass(1);
    nodes_[1].table.NoteAnswer(NodeId{3},
                               {.report = {.full_disk = true, .run = 1}, .direct = false});
  }
  EXPECT_TRUE(nodes_[1].table.IsAnyFull());
  cut_.clear();
  Pass(1);
  EXPECT_EQ(LastLink().losses, 1U);
}

TEST_F(PeerTableTest, RollingRestartsAreNoFlapping) {
  for (Id turn = 0; turn < 12; ++turn) {
    Interrupt(turn % 3 + 1, /*restarts=*/true);
  }
  Pass(10);
  EXPECT_EQ(Handicaps(), "");
  EXPECT_EQ(LastLink().losses, 0U);
  EXPECT_EQ(FitnessOf(3), Fitness::kUnproven) << "it may be crashing again and again";
}

TEST_F(PeerTableTest, APortIsUnreachableAfterSeveralProbes) {
  blocked_ = "grpc:3";
  Pass(2);
  EXPECT_TRUE(LastLink().ports.at(1).reachable);
  Pass(4);
  EXPECT_TRUE(LastLink().ports.at(0).reachable);
  EXPECT_FALSE(LastLink().ports.at(1).reachable);
  EXPECT_LT(RankOf(2), RankOf(3));
  blocked_.clear();
  Pass(1);
  EXPECT_TRUE(LastLink().ports.at(1).reachable);
}

TEST_F(PeerTableTest, LoopbackOnAnotherMachineMattersFromFourNodesOn) {
  blocked_ = "127.0.0.1:1";
  nodes_[3].report.ports = {.http = blocked_};
  Pass(10);
  EXPECT_TRUE(LastLink().ports.empty());
  nodes_.try_emplace(4);
  Pass(10);
  EXPECT_EQ(RankOf(3).risk, ForwardingRank::Risk::kFails);
}

TEST_F(PeerTableTest, ARemovedNodeIsForgotten) {
  nodes_.erase(3);
  Pass(1);
  EXPECT_EQ(LastLink().node, NodeId{2});
}

TEST_F(PeerTableTest, FarReadReplicasHideNoFarVoter) {
  for (const Id id : {4U, 5U, 6U, 7U}) {
    nodes_[id].report.read_replica = true;
    nodes_[id].distance = milliseconds(150);
  }
  nodes_[3].distance = milliseconds(150);
  Pass(15);
  EXPECT_TRUE(HasHandicap(nodes_[3].judge.handicaps(), Handicap::kFar));
  EXPECT_TRUE(nodes_[1].judge.handicaps().empty());
}

}  // namespace
}  // namespace quorate::cluster
