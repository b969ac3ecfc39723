// Jobs that free space, and first write into the disk's reserve.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>

#include "base/testing/prng.h"
#include "cluster/testing/cluster_fixture.h"
#include "cluster/testing/rot.h"

namespace quorate::cluster {
namespace {

class ClusterReserveTest : public ClusterTest {
 protected:
  static void SetFree(World& node, std::uint64_t bytes) {
    node.mounts.SetSpace("", env::FreeSpace{.bytes = bytes, .files = 1 << 30});
  }
  static std::string MakeNoise() {
    std::string noise(300 << 10, ' ');
    std::ranges::generate(noise,
                          [prng = Prng(1)]() mutable { return static_cast<char>(prng.Next()); });
    return noise;
  }
  static std::shared_ptr<Repository> CreatePruned(World& node, const std::string& name) {
    std::shared_ptr<Repository> repository = node.Create(name).value();
    EXPECT_TRUE(Push(node, name, "unreachable"));
    EXPECT_EQ(node.node->maintenance().Prune(*repository, {}).value().objects, 3U);
    EXPECT_TRUE(repository->transactions().SyncObjects());
    return repository;
  }
  // The last of three nodes has a large pack that the others have pruned without it.
  std::filesystem::path PruneWithoutLast(std::uint64_t free) {
    Replicate("a");
    EXPECT_TRUE(Eventually([&] { return VotersOf(*nodes_[0], "a") == 3; }));
    EXPECT_TRUE(Push(*nodes_[0], "a", MakeNoise()));
    EXPECT_EQ(Read(*nodes_[2], "a", "k"), "1");
    std::filesystem::path pack = ListPacks(nodes_[2]->options.data_directory).at(0);
    const auto full = Open(*nodes_[2], "a");
    SetFree(*nodes_[2], free);
    int value = 1;
    EXPECT_TRUE(Eventually([&] {
      return Write(*nodes_[0], "a", "k", std::to_string(++value)) && !World::Read(*full, "k");
    }));
    const auto leader = Open(*nodes_[0], "a");
    EXPECT_EQ(nodes_[0]->node->maintenance().Prune(*leader, {}).value().objects, 3U);
    return pack;
  }
  void EraseOnFirst() {
    const auto leader = Open(*nodes_[0], "a");
    EXPECT_TRUE(leader->EraseRemoved(leader->transactions().status().applied, Erasure::kAllPacks));
  }
  void ExpectLastRefusesCopy() {
    EXPECT_TRUE(Eventually([&] { return nodes_[2]->logger.Count("partition not copied") > 0; }));
  }
};

TEST_F(ClusterReserveTest, PacksThatWereReplacedDuringACloneGoAfterIt) {
  Resume("choose_repack");
  configure_ = [](NodeOptions& options) { options.objects.inline_bytes_max = 1; };
  const std::shared_ptr<Repository> repository = Start(0).Create("a").value();
  const std::string data = nodes_[0]->options.data_directory;
  objects::ObjectStore::GitHold clone = repository->objects().PrepareForGit().value();
  ASSERT_TRUE(Push(*nodes_[0], "a", "first") && Push(*nodes_[0], "a", "second"));
  ASSERT_TRUE(Eventually([&] { return nodes_[0]->logger.Count("packs joined") > 0; }));
  std::this_thread::sleep_for(std::chrono::seconds(10));
  ASSERT_EQ(ListPacks(data).size(), 3U);

  clone.reset();

  EXPECT_TRUE(Eventually([&] { return ListPacks(data).size() == 1; }));
}

// Housekeeping does not look between the repack and the closing.
TEST_F(ClusterReserveTest, PacksThatWereReplacedDuringACloneGoWhenTheReplicaCloses) {
  configure_ = [](NodeOptions& options) { options.objects.inline_bytes_max = 1; };
  std::shared_ptr<Repository> repository = Start(0).Create("a").value();
  const std::string data = nodes_[0]->options.data_directory;
  objects::ObjectStore::GitHold clone = repository->objects().PrepareForGit().value();
  ASSERT_TRUE(Push(*nodes_[0], "a", "first") && Push(*nodes_[0], "a", "second"));
  ASSERT_TRUE(Eventually([&] { return repository->Repack({}).value().packs_repacked == 2; }));
  ASSERT_EQ(ListPacks(data).size(), 3U);

  clone.reset();
  repository.reset();
  Stop(0);

  EXPECT_EQ(ListPacks(data).size(), 1U);
  EXPECT_EQ(Open(Start(0), "a")->objects().Measure().value().objects, 6U);
}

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

TEST_F(ClusterReserveTest, PruningFreesANodeThatItsGroupDoesWithout) {
  const std::filesystem::path pack = PruneWithoutLast(NodeOptions().free_bytes_min - 1);
  EraseOnFirst();
  EXPECT_TRUE(Eventually([&] { return !std::filesystem::exists(pack); }));
}

TEST_F(ClusterReserveTest, NoCopyTakesTheLastRoomOfTheLog) {
  const std::filesystem::path pack = PruneWithoutLast(NodeOptions().free_bytes_min / 2 + 100);
  ASSERT_TRUE(Push(*nodes_[0], "a", "missed"));
  EraseOnFirst();
  ExpectLastRefusesCopy();
  EXPECT_TRUE(std::filesystem::exists(pack));
}

TEST_F(ClusterReserveTest, ACopyThatFreesNothingDoesNotStayInTheReserve) {
  const std::filesystem::path pack = PruneWithoutLast(NodeOptions().free_bytes_min - 1);
  std::filesystem::create_hard_link(pack, folder_.path() + "/as-in-a-fork");
  ASSERT_TRUE(Push(*nodes_[0], "a", "missed"));
  EraseOnFirst();
  ExpectLastRefusesCopy();
  EXPECT_TRUE(std::filesystem::exists(pack));
}

TEST_F(ClusterReserveTest, APackThatDoesNotFitIsNotFetchedAgainAndAgain) {
  Replicate("a");
  Stop(2);
  World& last = Prepare(2);
  last.mounts.free_bytes = [&last] {
    const auto is_arriving = [](const std::filesystem::path& path) {
      return path.filename().string().starts_with("copy-");
    };
    const bool is_full =
        std::ranges::any_of(env::PathsBelow(last.options.data_directory), is_arriving);
    return last.options.free_bytes_min + (is_full ? 0U : 100U << 10);
  };
  ASSERT_EQ(Read(Start(last), "a", "k"), "1");

  ASSERT_TRUE(Push(*nodes_[0], "a", MakeNoise()));

  ExpectLastRefusesCopy();
  EXPECT_TRUE(Eventually([&] { return !last.Find("a"); })) << "its clients go to other nodes";
}

}  // namespace
}  // namespace quorate::cluster
