#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>

#include "cluster/testing/cluster_fixture.h"

namespace quorate::cluster {
namespace {

using namespace std::chrono_literals;

class ClusterRestTest : public ClusterTest {
 protected:
  ClusterRestTest() {
    configure_ = [](NodeOptions& options) { options.sync_interval = NodeOptions().sync_interval; };
  }

  bool Rests(std::size_t index) { return nodes_[index]->node->TasksOn(pool_).rest->resting(); }
  // Returns whether all nodes rest for longer than the periods of their tasks.
  bool AllComeToRest() {
    return Eventually([this] {
      for (int look = 0; look < 24; ++look) {
        if (!Rests(0) || !Rests(1) || !Rests(2)) {
          return false;
        }
        std::this_thread::sleep_for(500ms);
      }
      return true;
    });
  }
  std::size_t LeaderOf(std::size_t group) {
    return nodes_[0]->node->admin().DescribePartitions()->at(group).leader.value - 1;
  }
  std::chrono::nanoseconds ConfirmedAt(std::size_t index) {
    return nodes_[index]->node->access().confirmed_at().value();
  }
};

TEST_F(ClusterRestTest, NodesRestBetweenWritesAndStillConfirmTheirCatalogs) {
  Replicate("a");
  ASSERT_TRUE(AllComeToRest());
  const std::chrono::nanoseconds confirmed = ConfirmedAt(2);
  ASSERT_TRUE(AllComeToRest());
  EXPECT_GT(ConfirmedAt(2), confirmed);

  ASSERT_TRUE(Write(*nodes_[1], "a", "k", "2"));
  EXPECT_FALSE(Rests(1));
  EXPECT_EQ(Read(*nodes_[2], "a", "k"), "2");
  EXPECT_TRUE(AllComeToRest());
}

TEST_F(ClusterRestTest, ANodeThatIsCutOffAtRestConfirmsItsCatalogNoMore) {
  Replicate("a");
  ASSERT_TRUE(AllComeToRest());
  const std::size_t cut = (LeaderOf(0) + 1) % 3;
  network_.Cut(AddressOf(cut), AddressOf((cut + 1) % 3));
  network_.Cut(AddressOf(cut), AddressOf((cut + 2) % 3));
  const std::chrono::nanoseconds cut_at = nodes_[cut]->clock.Monotonic();

  ASSERT_TRUE(Eventually([&] { return !nodes_[cut]->node->membership().CheckContact(); }));
  EXPECT_LE(ConfirmedAt(cut), cut_at);
}

TEST_F(ClusterRestTest, TheOthersReplaceALeaderThatIsPausedAtRest) {
  Replicate("a");
  ASSERT_TRUE(AllComeToRest());
  const std::size_t paused = LeaderOf(0);
  network_.Pause(AddressOf(paused));

  World& other = *nodes_[(paused + 1) % 3];
  EXPECT_TRUE(Write(other, "a", "k", "2"));
  EXPECT_TRUE(other.Create("b"));
  network_.Resume(AddressOf(paused));
  EXPECT_EQ(Read(*nodes_[paused], "a", "k"), "2");
  EXPECT_TRUE(AllComeToRest());
}

TEST_F(ClusterRestTest, AQuiescedGroupRepacksThePacksThatItsLogNames) {
  configure_ = [](NodeOptions& options) { options.objects.inline_bytes_max = 1; };
  Resume("choose_repack");
  Replicate("a");
  for (int push = 0; push < 30; ++push) {
    ASSERT_TRUE(Push(*nodes_[0], "a", std::to_string(push)));
  }
  EXPECT_TRUE(Eventually([this] {
    return std::ranges::all_of(nodes_, [](const auto& node) {
      const objects::StoreFigures store = Open(*node, "a")->objects().Measure().value();
      return store.objects == 90 && store.packs < 20;
    });
  }));
}

}  // namespace
}  // namespace quorate::cluster
