#include "cluster/liveness/mutual_reach.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace quorate::cluster {
namespace {

// This is node 9.
class MutualReachTest : public ::testing::Test {
 protected:
  void Add(std::uint64_t node, bool alive, const std::vector<std::uint64_t>& reaches,
           bool hangs = false) {
    peers_.push_back({.node = NodeId{node}, .address = {}, .alive = alive});
    HealthReport report{.hung_disk = hangs};
    for (const std::uint64_t other : reaches) {
      report.links.push_back({.node = NodeId{other}, .round_trip = std::chrono::microseconds(1)});
    }
    table_.NoteAnswer(NodeId{node}, {.report = report, .direct = alive});
  }
  void AddSilent(std::uint64_t node, bool alive) {
    peers_.push_back({.node = NodeId{node}, .address = {}, .alive = alive});
  }
  std::string Ask(bool is_patient = false) const {
    const Result<std::vector<NodeId>> working = reach_.ListWorking(peers_, table_, is_patient);
    return working ? std::to_string(working->size()) + " work" : working.error().message();
  }

  std::vector<peer::PeerState> peers_;
  PeerTable table_;
  MutualReach reach_;
};

TEST_F(MutualReachTest, WaitsUntilEachWorkingNodeHasCalled) {
  Add(1, true, {2});
  Add(2, true, {1});
  EXPECT_EQ(Ask(), "node 1 has not reached this node yet");
  reach_.NoteCall(NodeId{1});
  EXPECT_EQ(Ask(), "node 2 has not reached this node yet");
  reach_.NoteCall(NodeId{2});
  EXPECT_EQ(Ask(), "2 work");
}

TEST_F(MutualReachTest, WaitsForANodeThatOnlyOthersReach) {
  Add(1, true, {2, 9});
  AddSilent(2, false);
  reach_.NoteCall(NodeId{1});
  EXPECT_EQ(Ask(), "node 2 runs, and has not answered this node yet");
}

TEST_F(MutualReachTest, DoesNotWaitForANodeThatIsDown) {
  Add(1, true, {9});
  AddSilent(2, false);
  reach_.NoteCall(NodeId{1});
  EXPECT_EQ(Ask(/*is_patient=*/true), "1 work");
}

TEST_F(MutualReachTest, GivesUpOnNodesThatStartForLongOrCallNoOtherOrHang) {
  Add(1, true, {3, 4, 9});
  AddSilent(2, true);
  Add(3, true, {});
  Add(4, true, {1, 9}, /*hangs=*/true);
  reach_.NoteCall(NodeId{1});
  EXPECT_EQ(Ask(/*is_patient=*/true), "node 2 has not reached this node yet");
  EXPECT_EQ(Ask(), "1 work");
}

}  // namespace
}  // namespace quorate::cluster
