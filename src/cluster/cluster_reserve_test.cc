// Jobs that free space, and first write into the disk's reserve.
#include <gtest/gtest.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/testing/cluster_fixture.h"

namespace quorate::cluster {
namespace {

class ClusterReserveTest : public ClusterTest {
 protected:
  static void SetFree(World& node, std::uint64_t bytes) {
    node.mounts.SetSpace("", env::FreeSpace{.bytes = bytes, .files = 1 << 30});
  }
  static std::shared_ptr<Repository> CreatePruned(World& node, const std::string& name) {
    std::shared_ptr<Repository> repository = node.Create(name).value();
    EXPECT_TRUE(Push(node, name, "unreachable"));
    EXPECT_EQ(node.node->Prune(*repository, {}).value().objects, 3U);
    EXPECT_TRUE(repository->transactions().SyncObjects());
    return repository;
  }
};

TEST_F(ClusterReserveTest, ErasuresTakeTurnsOnOneNodeOnly) {
  configure_ = [](NodeOptions& options) { options.join.clear(); };
  const auto first = CreatePruned(Start(0), "a");
  const auto second = CreatePruned(*nodes_[0], "b");
  const auto elsewhere = CreatePruned(Start(1), "c");
  for (const auto& node : nodes_) {
    SetFree(*node, node->options.free_bytes_min - 1);
  }
  // A cancelled repack takes a free turn and announces its first step, but waits for no turn.
  const auto gets_turn = [](Repository& repository) {
    std::stop_source cancelled;
    cancelled.request_stop();
    bool has_begun = false;
    static_cast<void>(repository.Repack({.cancelled = cancelled.get_token(),
                                         .on_step = [&](std::string_view) { has_begun = true; }}));
    return has_begun;
  };
  int steps = 0;
  const auto meanwhile = [&](std::string_view) {
    ++steps;
    EXPECT_FALSE(gets_turn(*second));
    EXPECT_TRUE(gets_turn(*elsewhere));
  };

  EXPECT_TRUE(first->Repack({.on_step = meanwhile}));

  EXPECT_EQ(steps, 1);
  EXPECT_TRUE(gets_turn(*second));
}

}  // namespace
}  // namespace quorate::cluster
