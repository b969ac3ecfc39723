// Files that an origin and its forks share on each node.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "base/testing/prng.h"
#include "cluster/scrubbing/replica_checks.h"
#include "cluster/testing/cluster_fixture.h"
#include "cluster/testing/rot.h"
#include "env/testing/file_system_wrapper.h"
#include "objects/lfs_store.h"
#include "txn/blocking.h"
#include "txn/commit_lfs_files.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

class ClusterFamilyTest : public ClusterTest {
 protected:
  // "a" has one pack, and the forks "b" and "c".
  void MakeFamily() {
    configure_ = [](NodeOptions& options) { options.objects.inline_bytes_max = 1; };
    Replicate("a");
    ASSERT_TRUE(Eventually([&] { return VotersOf(*nodes_[0], "a") == 3; }));
    ASSERT_TRUE(Push(*nodes_[0], "a", "text"));
    ASSERT_EQ(Read(*nodes_[2], "a", "k"), "1");
    for (const char* name : {"b", "c"}) {
      ASSERT_TRUE(Fork("a", name));
      ASSERT_EQ(Read(*nodes_[2], name, "k"), "1");
    }
  }
  Status Fork(const std::string& from, const std::string& to) {
    const auto stage = [](const auto&, const auto&, txn::Transaction& transaction) {
      return transaction.StageKey("k", std::nullopt, "1");
    };
    return nodes_[0]->node->repositories().Fork(
        {.from = from, .to = to, .actor = "ann", .stage_refs = stage});
  }
  void Upload(const std::string& name) {
    const std::shared_ptr<Repository> repository = Open(*nodes_[0], name);
    const auto receiver = repository->objects().lfs().NewReceiver(Sha256(file_), file_.size());
    ASSERT_TRUE(receiver->Write(file_));
    std::vector<std::unique_ptr<objects::QuarantinedPack>> files;
    files.push_back(receiver->Finish().value());
    ASSERT_TRUE(txn::CommitLfsFiles(repository->transactions(), repository->id(), std::move(files),
                                    "ann", nodes_[0]->clock.WallUnix().count()));
  }
  std::string PathOfFile(std::size_t node, const std::string& name) {
    return Open(*nodes_[node], name)->objects().lfs().PathOf(Sha256(file_));
  }
  bool AllSleep() {
    return Eventually([&] {
      return std::ranges::all_of(nodes_, [](const auto& node) {
        return node->node->repositories().ListLed().empty() &&
               node->node->repositories().ListElecting().empty();
      });
    });
  }
  // Until the former replicas of the family and of the catalog are gone.
  void RejoinLast() {
    nodes_[2]->Close();
    ASSERT_TRUE(nodes_[2]->Rejoin({AddressOf(1)}));
    Start(2);
    ASSERT_TRUE(
        Eventually([&] { return nodes_[2]->logger.Count("damaged replica deleted") == 4; }));
  }
  // Returns a further name of the file, which no replica removes.
  std::string NameAgain(const std::filesystem::path& path) const {
    std::string name = nodes_[2]->options.data_directory + "/" + path.stem().string();
    std::filesystem::create_hard_link(path, name);
    return name;
  }
  static std::uintmax_t CountNames(const std::filesystem::path& path) {
    std::error_code gone;
    return std::filesystem::hard_link_count(path, gone);
  }

  // Node 2 has an LFS file of "a". Returns further names of that file and of the pack.
  std::pair<std::string, std::string> UploadAndNameAgain() {
    Upload("a");
    EXPECT_TRUE(Eventually([&] { return CountNames(PathOfFile(2, "a")) == 1; }));
    return {NameAgain(PathOfFile(2, "a")),
            NameAgain(ListPacks(nodes_[2]->options.data_directory).at(0))};
  }
  std::string MakeNoise() {
    std::string noise(100 << 10, ' ');
    std::ranges::generate(noise, [this] { return static_cast<char>(prng_.Next()); });
    return noise;
  }
  // "team/a" has `packs` that are worth a join, and a fork. Returns the directory of a node that has only the origin.
  std::string CopyOriginAlone(std::size_t packs = 2) {
    configure_ = [](NodeOptions& options) { options.objects.inline_bytes_max = 1; };
    EXPECT_TRUE(Start(0).Create("team/a"));
    for (std::size_t i = 0; i < packs; ++i) {
      EXPECT_TRUE(Push(*nodes_[0], "team/a", MakeNoise()));
    }
    EXPECT_TRUE(Fork("team/a", "other"));
    Resume("choose_repack");
    std::string data = StartReaderOfTeam();
    EXPECT_TRUE(Eventually([&] { return ListPacks(data).size() == packs; }));
    return data;
  }
  std::string StartReaderOfTeam() {
    World& reader = Prepare(1);
    reader.options.read_replica = true;
    reader.options.hold = {"team/"};
    return Start(reader).options.data_directory;
  }

  void ForkMany(int count) {
    for (int i = 0; i < count; ++i) {
      const std::string name = "fork" + std::to_string(i);
      ASSERT_TRUE(Fork("a", name));
      ASSERT_EQ(Read(*nodes_.back(), name, "k"), "1");
    }
  }
  // The node meets the damage in a check of "a", and replaces nothing yet.
  void RotAndNotice(std::size_t node) {
    Rot(ListPacks(nodes_[node]->options.data_directory).at(0));
    const CheckReport report =
        nodes_[node]->node->replica_checks().Run(*Open(*nodes_[node], "a"), {}).value();
    ASSERT_GT(report.replicas.front().found.found, 0U);
  }
  bool CountsDamaged(std::size_t node, std::size_t count) {
    return Eventually([&] {
      const ClusterDescription cluster = nodes_[node]->node->admin().DescribeCluster().value();
      return cluster.nodes[node].findings.value().damaged.size() == count;
    });
  }

  const std::string file_ = std::string(1000, 'x');
  Prng prng_{1};
};

TEST_F(ClusterFamilyTest, EachNodeStoresAnLfsFileOnceForAFamily) {
  ASSERT_NO_FATAL_FAILURE(MakeFamily());
  ASSERT_TRUE(nodes_[0]->Create("stranger"));

  for (const char* name : {"stranger", "b", "c"}) {
    Upload(name);
  }

  for (std::size_t node = 0; node < 3; ++node) {
    EXPECT_TRUE(Eventually([&] { return CountNames(PathOfFile(node, "c")) == 2; }));
    EXPECT_TRUE(Eventually([&] { return CountNames(PathOfFile(node, "stranger")) == 1; }));
    EXPECT_FALSE(std::filesystem::exists(PathOfFile(node, "a")));
  }
}

// Shows a file at a path that the kernel does not know, so that it is no source for a link.
class MovedFile final : public env::FileSystemWrapper {
 public:
  MovedFile(env::FileSystem& below, std::string path)
      : FileSystemWrapper(below), path_(std::move(path)) {}

  std::string Resolve(const std::string& path) const {
    return path == path_ ? path + ".moved" : path;
  }
  bool Exists(const std::string& path) override { return below().Exists(Resolve(path)); }
  Result<std::string> ReadRange(const std::string& path, std::uint64_t offset,
                                std::size_t size_max) override {
    return below().ReadRange(Resolve(path), offset, size_max);
  }

 private:
  const std::string path_;
};

TEST_F(ClusterFamilyTest, AFullNodeWithoutAPeerPortCopiesAnLfsFileFromARelative) {
  configure_ = [](NodeOptions& options) { options.links = nullptr; };
  ASSERT_TRUE(Start(0).Create("a"));
  ASSERT_TRUE(Fork("a", "b"));
  Upload("a");
  Upload("b");
  const std::string original = PathOfFile(0, "a");
  Stop(0);
  World& world = Prepare(0);
  MovedFile disk(world.files, original);
  world.node = Node::Open(world.options, world.EnvWith(disk, launcher_, world.logger)).value();
  const std::string shared = PathOfFile(0, "b");
  world.mounts.SetSpace(
      "", env::FreeSpace{.bytes = world.options.free_bytes_min - 1, .files = 1 << 30});
  std::filesystem::rename(original, disk.Resolve(original));
  std::filesystem::remove(shared);

  const Status repaired = Open(world, "b")->RepairLfsFile(Sha256(file_), {});

  EXPECT_TRUE(repaired) << repaired.error().ToString();
  EXPECT_EQ(CountNames(shared), 1U);
  Stop(0);
}

TEST_F(ClusterFamilyTest, AFamilyOutlivesTheForksInItsMiddle) {
  ASSERT_NO_FATAL_FAILURE(MakeFamily());
  ASSERT_TRUE(Fork("c", "d"));
  ASSERT_TRUE(Fork("d", "e"));
  const PartitionId first = Open(*nodes_[0], "a")->partition();
  const PartitionId last = Open(*nodes_[0], "e")->partition();

  for (const char* name : {"d", "c", "b"}) {
    ASSERT_TRUE(nodes_[0]->Delete(name));
  }
  nodes_[2]->Close();
  Start(*nodes_[2]);

  for (const auto& one : nodes_) {
    EXPECT_TRUE(Eventually([&] { return one->node->catalog().ListFamily(first).size() == 3; }));
    EXPECT_EQ(one->node->catalog().ListFamily(first).back(), last);
    EXPECT_EQ(one->node->catalog().ListFamily(last).back(), first);
  }
  ASSERT_TRUE(nodes_[1]->Delete("e"));
  EXPECT_TRUE(Eventually([&] { return nodes_[0]->node->catalog().ListFamily(first).empty(); }));
}

TEST_F(ClusterFamilyTest, ACopyFindsARelativeBeyondManyThatAreElsewhere) {
  configure_ = [](NodeOptions& options) { options.objects.inline_bytes_max = 1; };
  ASSERT_TRUE(Start(0).Create("a"));
  ASSERT_TRUE(Push(*nodes_[0], "a", "text"));
  for (int i = 0; i < 70; ++i) {
    ASSERT_TRUE(Fork("a", "other/" + std::to_string(i)));
  }
  ASSERT_TRUE(Fork("a", "team/first") && Fork("a", "team/second"));

  const std::string data = StartReaderOfTeam();

  ASSERT_TRUE(Eventually([&] { return ListPacks(data).size() == 2; }));
  EXPECT_EQ(CountNames(ListPacks(data).front()), 2U);
}

TEST_F(ClusterFamilyTest, AnOriginKeepsItsLargestPackForAForkThatIsElsewhere) {
  const std::string data = CopyOriginAlone();
  std::this_thread::sleep_for(std::chrono::seconds(90));

  ASSERT_TRUE(Fork("other", "team/b"));

  ASSERT_TRUE(Eventually([&] { return ListPacks(data).size() > 2; }));
  EXPECT_EQ(CountNames(ListPacks(data).front()), 2U);
}

TEST_F(ClusterFamilyTest, AnOriginJoinsItsOtherPacksWhileAForkIsElsewhere) {
  const std::string data = CopyOriginAlone(4);
  std::this_thread::sleep_for(std::chrono::seconds(60));

  EXPECT_TRUE(Eventually([&] { return ListPacks(data).size() == 2; }));
}

TEST_F(ClusterFamilyTest, TheCopyOfAnOriginJoinsItsPacksIfItsForkIsDeleted) {
  const std::string data = CopyOriginAlone();
  ASSERT_TRUE(nodes_[0]->Delete("other"));
  std::this_thread::sleep_for(std::chrono::seconds(20));

  EXPECT_EQ(ListPacks(data).size(), 2U);  // A new copy waits a minute for any relative.
  EXPECT_TRUE(Eventually([&] { return ListPacks(data).size() == 1; }));
}

TEST_F(ClusterFamilyTest, ANodeThatRejoinsKeepsItsIntactFiles) {
  ASSERT_NO_FATAL_FAILURE(MakeFamily());
  const auto [lfs_file, pack] = UploadAndNameAgain();

  ASSERT_NO_FATAL_FAILURE(RejoinLast());

  EXPECT_EQ(CountNames(lfs_file), 2U);
  EXPECT_EQ(CountNames(pack), 4U);
}

TEST_F(ClusterFamilyTest, ANodeThatRejoinsReplacesItsDamagedFiles) {
  ASSERT_NO_FATAL_FAILURE(MakeFamily());
  const auto [lfs_file, pack] = UploadAndNameAgain();
  nodes_[2]->Close();
  Rot(lfs_file);
  Rot(pack);

  ASSERT_NO_FATAL_FAILURE(RejoinLast());

  EXPECT_EQ(CountNames(lfs_file), 1U);
  EXPECT_EQ(CountNames(pack), 1U);
  EXPECT_EQ(CountNames(PathOfFile(2, "a")), 1U);
  EXPECT_EQ(CountNames(ListPacks(nodes_[2]->options.data_directory).at(0)), 3U);
}

TEST_F(ClusterFamilyTest, UnsharingReachesEveryReplicaAndNamesThoseThatItMisses) {
  ASSERT_NO_FATAL_FAILURE(MakeFamily());
  nodes_[2]->Close();
  const std::shared_ptr<Repository> fork = Open(*nodes_[0], "c");
  ASSERT_TRUE(fork->transactions().SyncObjects());

  std::vector<NodeId> missed;
  ASSERT_TRUE(
      nodes_[0]->node->maintenance().Repack(*fork, {.everything = true, .unshares = true}, missed));

  EXPECT_EQ(missed, std::vector{NodeId{3}});
  for (const std::size_t node : {0U, 1U}) {
    EXPECT_TRUE(Eventually([&] {
      return CountNames(ListPacks(nodes_[node]->options.data_directory).at(0)) == 2;
    })) << node;
  }
}

TEST_F(ClusterFamilyTest, PrunedObjectsLeaveAPackWhenItsLastForkIsDeleted) {
  Resume("choose_repack");
  Resume("find_prunable");
  configure_ = [](NodeOptions& options) { options.objects.inline_bytes_max = 1; };
  Replicate("a");
  ASSERT_TRUE(Eventually([&] { return VotersOf(*nodes_[0], "a") == 3; }));
  const std::shared_ptr<Repository> origin = Open(*nodes_[0], "a");
  const git::ObjectId kept = Push(*nodes_[0], "a", MakeNoise()).value().commit;
  ASSERT_TRUE(Push(*nodes_[0], "a", MakeNoise()));
  const auto stage_main = [&kept](const auto&, const auto& repository,
                                  txn::Transaction& transaction) {
    return transaction.StageRef(
        {.repository = repository->id(),
         .name = "refs/heads/main",
         .expected = std::nullopt,
         .value = txn::RefValue{.id = kept, .peeled = std::nullopt, .symref = {}}});
  };
  ASSERT_TRUE(txn::RunTransaction(origin->transactions(), {}, [&](txn::Transaction& transaction) {
    return stage_main(0, origin, transaction);
  }));
  for (const auto& node : nodes_) {
    const std::shared_ptr<Repository> replica = Open(*node, "a");
    ASSERT_TRUE(txn::AwaitSnapshot(replica->transactions()));
    ASSERT_TRUE(Eventually([&] {
      replica->transactions().ForgetLog();
      return replica->transactions().SyncObjects() && replica->Repack({.everything = true}) &&
             ListPacks(node->options.data_directory).size() == 1;
    }));
  }
  ASSERT_TRUE(nodes_[0]->node->repositories().Fork(
      {.from = "a", .to = "b", .actor = "ann", .stage_refs = stage_main}));
  ASSERT_EQ(nodes_[0]->node->maintenance().Prune(*origin, {}).value().objects, 3U);
  for (const auto& node : nodes_) {
    objects::ObjectStore& store = Open(*node, "a")->objects();
    ASSERT_TRUE(Eventually([&] {
      return store.has_dropped() && store.NeedsRepack().value() != objects::RepackNeed::kSoon;
    }));
  }

  ASSERT_TRUE(nodes_[0]->Delete("b"));

  for (const auto& node : nodes_) {
    EXPECT_TRUE(Eventually([&] { return !Open(*node, "a")->objects().has_dropped(); }));
  }
}

TEST_F(ClusterFamilyTest, DamageInASharedPackIsRepairedForSleepingRelatives) {
  idle_close_after_ = std::chrono::seconds(1);
  ASSERT_NO_FATAL_FAILURE(MakeFamily());
  ASSERT_TRUE(AllSleep());
  const std::string data = nodes_[2]->options.data_directory;
  ASSERT_EQ(CountNames(ListPacks(data).at(0)), 3U);
  Rot(ListPacks(data).at(0));

  {
    const std::shared_ptr<Repository> finder = Open(*nodes_[2], "c");
    ASSERT_TRUE(nodes_[2]->node->replica_checks().Run(*finder, {}).value().replace_here);
    nodes_[2]->node->replica_checks().GiveUp(*finder);
  }

  ASSERT_TRUE(Eventually([&] { return !HasRottenPack(data); }));
  EXPECT_EQ(CountNames(ListPacks(data).at(0)), 3U);
}

TEST_F(ClusterFamilyTest, AnOriginKeepsThePacksThatItsForkHasLost) {
  configure_ = [](NodeOptions& options) { options.objects.inline_bytes_max = 1; };
  ASSERT_TRUE(Start(0).Create("a"));
  ASSERT_TRUE(Push(*nodes_[0], "a", MakeNoise()));
  ASSERT_TRUE(Push(*nodes_[0], "a", MakeNoise()));
  ASSERT_TRUE(Eventually([&] { return ListPacks(nodes_[0]->options.data_directory).size() == 2; }));
  const auto packs = ListPacks(nodes_[0]->options.data_directory);
  ASSERT_TRUE(Fork("a", "b"));
  for (const auto& link : ListPacks(nodes_[0]->options.data_directory)) {
    if (std::ranges::count(packs, link) == 0) {
      std::filesystem::remove(link);
    }
  }

  const std::shared_ptr<Repository> origin = Open(*nodes_[0], "a");
  ASSERT_TRUE(origin->transactions().SyncObjects());
  ASSERT_TRUE(origin->Repack({.everything = true}));

  EXPECT_EQ(ListPacks(nodes_[0]->options.data_directory), packs);
}

TEST_F(ClusterFamilyTest, OneCopyRepairsAllLinksOfADamagedPack) {
  ASSERT_NO_FATAL_FAILURE(MakeFamily());
  ASSERT_NO_FATAL_FAILURE(ForkMany(7));
  const std::string data = nodes_[2]->options.data_directory;
  Rot(ListPacks(data).at(0));

  ASSERT_TRUE(nodes_[0]
                  ->node->replica_checks()
                  .Run(*Open(*nodes_[0], "a"), {})
                  .value()
                  .replicas.back()
                  .replaced);

  ASSERT_TRUE(Eventually([&] { return !HasRottenPack(data); }));
  EXPECT_TRUE(CountsDamaged(2, 0));
  EXPECT_LE(nodes_[2]->logger.Count("partition copied"), 2U);
  EXPECT_EQ(CountNames(ListPacks(data).at(0)), 10U);
  EXPECT_TRUE(Write(*nodes_[2], "fork6", "k", "2"));
}

TEST_F(ClusterFamilyTest, AllLinksOfADamagedPackAreDivertedAlsoAfterARestartOrAFork) {
  ASSERT_NO_FATAL_FAILURE(MakeFamily());
  Stop(1);  // No replica is replaced while a voter is down.
  ASSERT_NO_FATAL_FAILURE(RotAndNotice(2));
  EXPECT_FALSE(nodes_[2]->Find("b")) << "also before the damaged file is known";
  ASSERT_TRUE(CountsDamaged(2, 3));
  EXPECT_FALSE(nodes_[2]->Find("b"));

  Stop(2);
  Start(2);
  EXPECT_FALSE(nodes_[2]->Find("c"));
  ASSERT_TRUE(Eventually([&] { return Fork("a", "late").has_value(); }));
  EXPECT_TRUE(CountsDamaged(2, 4));
  EXPECT_FALSE(nodes_[2]->Find("late"));

  Start(1);
  EXPECT_TRUE(CountsDamaged(2, 0));
  EXPECT_TRUE(Eventually([&] { return !HasRottenPack(nodes_[2]->options.data_directory); }));
}

TEST_F(ClusterFamilyTest, ForksAreCopiedIfTheOtherNodesHaveOtherPacks) {
  ASSERT_NO_FATAL_FAILURE(MakeFamily());
  ASSERT_TRUE(Push(*nodes_[0], "a", MakeNoise()));
  for (const std::size_t node : {0U, 1U}) {
    const std::shared_ptr<Repository> origin = Open(*nodes_[node], "a");
    ASSERT_TRUE(txn::AwaitSnapshot(origin->transactions()));
    ASSERT_TRUE(Eventually([&] {
      origin->transactions().ForgetLog();
      return origin->transactions().SyncObjects() && origin->Repack({.everything = true}) &&
             origin->objects().Measure().value().packs == 1;
    }));
  }
  ASSERT_NO_FATAL_FAILURE(ForkMany(5));
  const std::string data = nodes_[2]->options.data_directory;
  Rot(std::ranges::max(ListPacks(data), {}, [](const auto& pack) { return file_size(pack); }));

  ASSERT_TRUE(nodes_[0]
                  ->node->replica_checks()
                  .Run(*Open(*nodes_[0], "a"), {})
                  .value()
                  .replicas.back()
                  .replaced);

  ASSERT_TRUE(Eventually([&] { return !HasRottenPack(data); }));
  EXPECT_TRUE(CountsDamaged(2, 0));
  EXPECT_EQ(nodes_[2]->logger.Count("partition copied"), 6U);
}

TEST_F(ClusterFamilyTest, AFamilyThatIsDamagedEverywhereServesWhatItCanUntilOneFileIsPutBack) {
  ASSERT_NO_FATAL_FAILURE(MakeFamily());
  const std::filesystem::path pack = ListPacks(nodes_[0]->options.data_directory).at(0);
  const std::string intact = folder_.path() + "/intact";
  std::filesystem::copy_file(pack, intact);
  for (const std::size_t node : {1U, 2U}) {
    Rot(ListPacks(nodes_[node]->options.data_directory).at(0));
  }
  ASSERT_NO_FATAL_FAILURE(RotAndNotice(0));
  for (const std::size_t node : {0U, 1U, 2U}) {
    ASSERT_TRUE(CountsDamaged(node, 3));
    EXPECT_EQ(nodes_[node]->logger.Count("replica fenced"), 0U);
  }
  // The node that compares first serves. The others have met the damage in its check, and begin their own a minute later.
  const auto serves = [](const auto& node) { return node->Find("c").has_value(); };
  EXPECT_TRUE(Eventually([&] { return std::ranges::any_of(nodes_, serves); }));
  std::this_thread::sleep_for(std::chrono::minutes(1));
  for (const std::size_t node : {0U, 1U, 2U}) {
    EXPECT_TRUE(Write(*nodes_[node], "c", "k", std::to_string(node)));
  }

  std::filesystem::rename(intact, pack);
  ASSERT_TRUE(nodes_[0]->node->replica_checks().Run(*Open(*nodes_[0], "a"), {}));

  for (const std::size_t node : {0U, 1U, 2U}) {
    EXPECT_TRUE(CountsDamaged(node, 0));
  }
}

TEST_F(ClusterFamilyTest, ASingleNodeGivesAFileThatWasPutBackToAllForks) {
  configure_ = [](NodeOptions& options) { options.objects.inline_bytes_max = 1; };
  ASSERT_TRUE(Start(0).Create("a"));
  ASSERT_TRUE(Push(*nodes_[0], "a", "text"));
  ASSERT_NO_FATAL_FAILURE(ForkMany(3));
  const std::string data = nodes_[0]->options.data_directory;
  const std::filesystem::path pack = ListPacks(data).at(0);
  const std::string intact = folder_.path() + "/intact";
  std::filesystem::copy_file(pack, intact);
  ASSERT_NO_FATAL_FAILURE(RotAndNotice(0));
  ASSERT_TRUE(CountsDamaged(0, 4));
  Stop(0);
  Start(0);
  ASSERT_TRUE(CountsDamaged(0, 4));
  std::this_thread::sleep_for(std::chrono::seconds(5));

  std::filesystem::rename(intact, pack);
  ASSERT_TRUE(nodes_[0]->node->replica_checks().Run(*Open(*nodes_[0], "a"), {}));

  EXPECT_TRUE(CountsDamaged(0, 0));
  EXPECT_FALSE(HasRottenPack(data));
  EXPECT_EQ(CountNames(pack), 4U);
}

TEST_F(ClusterFamilyTest, RelativesThatAreGivenUpTogetherShareTheirNewPack) {
  ASSERT_NO_FATAL_FAILURE(MakeFamily());
  const std::string data = nodes_[2]->options.data_directory;
  Rot(ListPacks(data).at(0));

  for (const char* name : {"a", "b", "c"}) {
    nodes_[2]->node->replica_checks().GiveUp(*Open(*nodes_[2], name));
  }

  ASSERT_TRUE(Eventually([&] { return !HasRottenPack(data); }));
  EXPECT_EQ(CountNames(ListPacks(data).at(0)), 3U);
}

TEST_F(ClusterFamilyTest, DamageInASharedLfsFileIsRepairedForSleepingRelatives) {
  idle_close_after_ = std::chrono::seconds(1);
  ASSERT_NO_FATAL_FAILURE(MakeFamily());
  for (const char* name : {"a", "b", "c"}) {
    Upload(name);
  }
  const std::string path = PathOfFile(2, "a");
  ASSERT_TRUE(Eventually([&] { return CountNames(path) == 3; }));
  ASSERT_TRUE(AllSleep());
  Rot(path);

  ASSERT_TRUE(nodes_[2]->node->replica_checks().Run(*Open(*nodes_[2], "c"), {}));

  EXPECT_TRUE(Eventually(
      [&] { return nodes_[2]->files.ReadFile(path).value() == file_ && CountNames(path) == 3; }));
}

TEST_F(ClusterFamilyTest, ALostLfsFileIsLinkedFromARelativeWithoutOtherNodes) {
  ASSERT_NO_FATAL_FAILURE(MakeFamily());
  for (const char* name : {"a", "b", "c"}) {
    Upload(name);
  }
  const std::string path = PathOfFile(2, "c");
  ASSERT_TRUE(Eventually([&] { return CountNames(path) == 3; }));
  const std::shared_ptr<Repository> fork = Open(*nodes_[2], "c");
  const std::string of_origin =
      PathOfFile(2, "a");  // The closest relative has a damaged file of its own.
  Stop(0);
  Stop(1);
  std::filesystem::remove(path);
  std::filesystem::remove(of_origin);
  ASSERT_TRUE(nodes_[2]->files.WriteFile(of_origin, "rot"));

  ASSERT_TRUE(fork->RepairLfsFile(Sha256(file_), {}));

  EXPECT_EQ(nodes_[2]->files.ReadFile(path).value(), file_);
  EXPECT_GE(CountNames(path), 2U);
}

}  // namespace
}  // namespace quorate::cluster
