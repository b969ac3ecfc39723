#include "cluster/placement/creators.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/testing/prng.h"
#include "cluster/common/replica_ids.h"

namespace quorate::cluster {
namespace {

struct CreatedThroughOne {
  Creators::Counts counts;
  int passed_on = 0;
  std::size_t moved = 0;  // From the first node.
};

// Returns how many replicas each node has given away.
Creators::Counts EvenOut(const std::vector<NodeId>& nodes, Creators::Counts& counts) {
  Creators::Counts given;
  for (;;) {
    const auto [least, most] =
        std::ranges::minmax(nodes, {}, [&counts](NodeId node) { return counts[node]; });
    if (counts[most] < counts[least] + 2) {
      return given;
    }
    --counts[most];
    ++counts[least];
    ++given[most];
  }
}

// `zones` has a letter for each node. The counts of the cluster arrive after every 50 repositories. If the import
// `is_slow`, they arrive after each, and the balancer has evened them out by then.
CreatedThroughOne CreateThroughFirst(std::string_view zones, int count, bool is_slow = false) {
  constexpr NodeId kSelf{1};
  NodesForReplicas nodes;
  for (const char zone : zones) {
    nodes.usable.push_back(NodeId{nodes.usable.size() + 1});
    nodes.zones[nodes.usable.back()] = std::string(1, zone);
  }
  Prng prng(1);
  Creators creators(kSelf);
  CreatedThroughOne created;
  for (int i = 0; i < count; ++i) {
    created.moved += is_slow ? EvenOut(nodes.usable, created.counts)[kSelf] : 0;
    if (is_slow || i % 50 == 0) {
      creators.SetCounts(created.counts);
    }
    const NodeId creator = creators.ChooseOther(nodes, {}, prng.Next()).value_or(kSelf);
    std::vector<NodeId> others = nodes.usable;
    std::erase(others, creator);
    const std::vector<NodeId> members =
        NodesOf(ChooseFirstMembers(nodes.replicas, creator, others, {}, prng.Next(), nodes.zones));
    if (creator == kSelf) {
      creators.NoteCreated(members);
    } else {
      ++created.passed_on;
    }
    for (const NodeId node : members) {
      ++created.counts[node];
    }
  }
  return created;
}

TEST(CreatorsTest, RepositoriesThatComeThroughOneNodeLandOnAll) {
  for (const std::string_view zones : {"aaaaaaaaa", "aaabbbccc", "abcdefghi"}) {
    for (const auto& [node, count] : CreateThroughFirst(zones, 1500).counts) {
      EXPECT_NEAR(static_cast<double>(count), 500, 60) << zones << " " << node.value;
    }
  }
}

TEST(CreatorsTest, ASlowImportIsNotLeftToTheBalancer) {
  const CreatedThroughOne created = CreateThroughFirst("aaaaaaaaa", 300, /*is_slow=*/true);
  EXPECT_GT(created.passed_on, 100);
  EXPECT_LT(created.moved, 100U);
}

TEST(CreatorsTest, ANodeCreatesWhatItWouldGetAnyway) {
  EXPECT_EQ(CreateThroughFirst("aaa", 200).passed_on, 0);
  EXPECT_EQ(CreateThroughFirst("abbbccc", 200).passed_on, 0);
  EXPECT_EQ(CreateThroughFirst("aaaaaaaaa", 6).passed_on, 0);
}

}  // namespace
}  // namespace quorate::cluster
