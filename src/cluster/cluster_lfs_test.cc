// LFS files in a group: they reach every replica, and only what nothing points to is pruned.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "base/testing/prng.h"
#include "cluster/scrubbing/replica_checks.h"
#include "cluster/testing/cluster_fixture.h"
#include "cluster/testing/rot.h"
#include "env/device_error.h"
#include "env/testing/file_system_wrapper.h"
#include "env/wait.h"
#include "git/object/lfs_pointer.h"
#include "objects/lfs_store.h"
#include "txn/blocking.h"
#include "txn/changes.h"
#include "txn/commit_lfs_files.h"
#include "txn/lfs_records.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

class ClusterLfsTest : public ClusterTest {
 protected:
  static std::string Content(int number) {
    return std::string(300 << 10, 'x') + std::to_string(number);
  }

  Status Upload(std::size_t node, const std::string& bytes) {
    const std::shared_ptr<Repository> repository = Open(*nodes_[node], "art");
    const auto receiver = repository->objects().lfs().NewReceiver(Sha256(bytes), bytes.size());
    QUORATE_TRY(receiver->Write(bytes));
    std::vector<std::unique_ptr<objects::QuarantinedPack>> files;
    files.push_back(QUORATE_TRY(receiver->Finish()));
    return txn::CommitLfsFiles(repository->transactions(), repository->id(), std::move(files),
                               "ann", nodes_[node]->clock.WallUnix().count());
  }
  std::string PathOf(std::size_t node, const std::string& bytes) {
    return Open(*nodes_[node], "art")->objects().lfs().PathOf(Sha256(bytes));
  }
  bool Serves(std::size_t node, const std::string& bytes) {
    const std::shared_ptr<Repository> repository = Open(*nodes_[node], "art");
    const Result<txn::Snapshot> snapshot = txn::AwaitSnapshot(repository->transactions());
    return snapshot && txn::FindLfsFile(*snapshot, Sha256(bytes)).value() &&
           repository->objects().lfs().Check(Sha256(bytes), [](std::size_t) { return Ok(); });
  }
  Status DropLog(std::size_t node) {
    const std::shared_ptr<Repository> repository = Open(*nodes_[node], "art");
    QUORATE_TRY(txn::AwaitSnapshot(repository->transactions()));
    QUORATE_TRY(
        repository->EraseRemoved(repository->transactions().status().applied, Erasure::kAllPacks));
    return Ok();
  }
  bool ReportsDamage(std::size_t node) {
    const ClusterDescription cluster = nodes_[node]->node->admin().DescribeCluster().value();
    return !cluster.nodes.at(node).findings.value_or(ReplicaFindings()).damaged.empty();
  }
};

TEST_F(ClusterLfsTest, AFileFromAnyNodeReachesAllAndLeavesTheRefVersionAlone) {
  Replicate("art");
  const std::shared_ptr<Repository> repository = Open(*nodes_[0], "art");
  const txn::Snapshot before = txn::AwaitSnapshot(repository->transactions()).value();
  const std::vector<std::string> files = {Content(0), "small", "", std::string(20 << 20, 'y')};
  for (std::size_t i = 0; i < files.size(); ++i) {
    ASSERT_TRUE(Upload(i % 3, files[i]));
    ASSERT_TRUE(Upload((i + 1) % 3, files[i]));  // Changes nothing.
    EXPECT_TRUE(Serves(0, files[i]) && Serves(1, files[i]) && Serves(2, files[i])) << i;
  }
  const txn::Snapshot after = txn::AwaitSnapshot(repository->transactions()).value();
  EXPECT_FALSE(before.HasHadLfsFiles().value());
  EXPECT_TRUE(after.HasHadLfsFiles().value());
  EXPECT_EQ(after.FindRepository(repository->id()).value()->ref_version,
            before.FindRepository(repository->id()).value()->ref_version);
  txn::Consumer reader;
  reader.repository = repository->id();
  reader.acknowledged = before.lsn();
  const auto changes = txn::ReadChanges(after, reader, 10).value();
  ASSERT_EQ(changes.size(), files.size());
  EXPECT_EQ(changes.front().actor, "ann");
  EXPECT_EQ(changes.front().lfs.at(0).key, txn::LfsFileKey(Sha256(files.front())));
}

TEST_F(ClusterLfsTest, ACopyWaitsForRoomIfPacksAndFilesDoNotFitTogether) {
  ASSERT_TRUE(Start(0).Create("art"));
  std::string noise(300 << 10, ' ');
  std::ranges::generate(noise,
                        [prng = Prng(1)]() mutable { return static_cast<char>(prng.Next()); });
  ASSERT_TRUE(Push(*nodes_[0], "art", noise));
  ASSERT_TRUE(Upload(0, Content(0)));
  World& second = Prepare(1);
  second.mounts.free_bytes = [&second] {
    const bool has_pack = std::ranges::any_of(
        ListPacks(second.options.data_directory), [&](const std::filesystem::path& pack) {
          const Result<std::uint64_t> size = second.files.FileSize(pack);
          return size && *size > 0;
        });
    return second.options.free_bytes_min + (has_pack ? 100U << 10 : 400U << 10);
  };
  Start(second);

  ASSERT_TRUE(Eventually([&] { return second.logger.Count("partition not copied") > 0; }));
  std::this_thread::sleep_for(std::chrono::seconds(2));  // The leader offers the copy many times.
  EXPECT_EQ(second.logger.Count("partition not copied"), 1);
}

TEST_F(ClusterLfsTest, ThreeUploadsOfOneFileAllSucceed) {
  Replicate("art");
  for (int round = 0; round < 5; ++round) {
    std::vector<std::future<Status>> uploads;
    uploads.reserve(3);
    for (std::size_t node = 0; node < 3; ++node) {
      uploads.push_back(std::async(std::launch::async,
                                   [this, node, round] { return Upload(node, Content(round)); }));
    }
    for (std::future<Status>& upload : uploads) {
      const Status done = upload.get();
      EXPECT_TRUE(done) << done.error().ToString();
    }
  }
}

TEST_F(ClusterLfsTest, ACopyOfAReplicaLinksTheFilesThatItHad) {
  log_bytes_kept_ = 0;
  Replicate("art");
  ASSERT_TRUE(Upload(0, Content(0)));
  ASSERT_TRUE(Serves(2, Content(0)));
  const std::string old_path = PathOf(2, Content(0));
  const std::string witness = folder_.path() + "/witness";
  std::filesystem::create_hard_link(old_path, witness);
  Stop(2);
  ASSERT_TRUE(Upload(0, Content(1)));
  ASSERT_TRUE(Upload(1, "small"));
  ASSERT_TRUE(DropLog(0) && DropLog(1));
  Start(2);
  ASSERT_TRUE(Eventually([&] { return Serves(2, Content(1)) && Serves(2, "small"); }));
  EXPECT_NE(PathOf(2, Content(0)), old_path);
  EXPECT_TRUE(std::filesystem::equivalent(PathOf(2, Content(0)), witness));
}

class SlowLfsDisk final : public env::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  Status Sync(const std::string& path) override {
    if (path.contains("/lfs/") && std::filesystem::is_regular_file(path)) {
      std::this_thread::sleep_for(std::chrono::seconds(1));
      ++synced;
    }
    return below().Sync(path);
  }

  std::atomic<std::uint64_t> synced{0};
};

TEST_F(ClusterLfsTest, ACopyThatKeepsManyFilesShowsProgressAndCanBeStopped) {
  constexpr std::uint64_t kFiles = 100;  // Of three bytes.
  log_bytes_kept_ = 0;
  Replicate("art");
  for (std::uint64_t file = 0; file < kFiles; ++file) {
    ASSERT_TRUE(Upload(0, std::to_string(100 + file)));
  }
  ASSERT_TRUE(Eventually([&] { return Serves(2, "199"); }));
  Stop(2);
  ASSERT_TRUE(Write(*nodes_[0], "art", "missed", "1"));
  ASSERT_TRUE(DropLog(0) && DropLog(1));

  World& slow = Prepare(2);
  SlowLfsDisk disk(slow.files);
  slow.node = Node::Open(slow.options, slow.EnvWith(disk, launcher_, slow.logger)).value();
  EXPECT_TRUE(Eventually([&] {
    const auto cluster = slow.node->admin().DescribeCluster();
    return cluster && std::ranges::any_of(cluster->transfers, [](const TransferDescription& copy) {
             return copy.bytes == 3 * kFiles && copy.bytes_done > 0;
           });
  }));
  Stop(2);

  EXPECT_LT(disk.synced, kFiles);
}

TEST_F(ClusterLfsTest, AFileIsNotLostBecauseItsRepairDoesNotFit) {
  Replicate("art");
  const std::string bytes = Content(0);
  ASSERT_TRUE(Upload(0, bytes));
  ASSERT_TRUE(Serves(1, bytes) && Serves(2, bytes));
  const std::shared_ptr<Repository> repository = Open(*nodes_[0], "art");
  nodes_[0]->disk.Fill("/incoming/lfs-");
  std::filesystem::remove(PathOf(0, bytes));

  const Status repaired = repository->RepairLfsFile(Sha256(bytes), {});

  ASSERT_FALSE(repaired);
  EXPECT_EQ(repaired.error().code(), Code::kResourceExhausted);
  EXPECT_FALSE(repository->objects().lfs().IsLost(Sha256(bytes)));
  nodes_[0]->disk.Free();
  EXPECT_TRUE(repository->RepairLfsFile(Sha256(bytes), {}));
}

TEST_F(ClusterLfsTest, AFileIsNotLostBecauseItsRepairWasStopped) {
  Replicate("art");
  const std::string bytes = Content(0);
  ASSERT_TRUE(Upload(0, bytes));
  ASSERT_TRUE(Serves(1, bytes) && Serves(2, bytes));
  const std::shared_ptr<Repository> repository = Open(*nodes_[0], "art");
  std::filesystem::remove(PathOf(0, bytes));
  std::stop_source cancelled;
  cancelled.request_stop();

  const Status repaired = repository->RepairLfsFile(Sha256(bytes), cancelled.get_token());

  ASSERT_FALSE(repaired);
  EXPECT_EQ(repaired.error().code(), Code::kUnavailable);
  EXPECT_FALSE(repository->objects().lfs().IsLost(Sha256(bytes)));
}

class StalledLfsCopies final : public env::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  Status Sync(const std::string& path) override {
    if (path.contains("/incoming/lfs-")) {
      stalled.Set();
      released.Wait();
    }
    return below().Sync(path);
  }

  env::Event stalled;
  env::Event released;
};

TEST_F(ClusterLfsTest, AStoppedRepairDoesNotWaitForAnotherCopyOfItsFile) {
  configure_ = [](NodeOptions& options) { options.scrub_interval = {}; };
  Replicate("art");
  const std::string bytes = Content(0);
  ASSERT_TRUE(Upload(0, bytes));
  ASSERT_TRUE(Serves(1, bytes) && Serves(2, bytes));
  Stop(2);
  World& world = Prepare(2);
  StalledLfsCopies disk(world.files);
  world.node = Node::Open(world.options, world.EnvWith(disk, launcher_, world.logger)).value();
  ASSERT_TRUE(Eventually([&] { return Serves(2, bytes); }));
  std::shared_ptr<Repository> repository = Open(world, "art");
  std::filesystem::remove(PathOf(2, bytes));
  std::thread other([&] { EXPECT_TRUE(repository->RepairLfsFile(Sha256(bytes), {})); });
  disk.stalled.Wait();
  std::stop_source cancelled;
  std::thread stopper([&] {
    std::this_thread::sleep_for(std::chrono::seconds(1));
    cancelled.request_stop();
  });

  const Status repaired = repository->RepairLfsFile(Sha256(bytes), cancelled.get_token());

  EXPECT_TRUE(!repaired && repaired.error().code() == Code::kUnavailable);
  disk.released.Set();
  stopper.join();
  other.join();
  repository.reset();
  Stop(2);
}

TEST_F(ClusterLfsTest, ARepairBringsNoPurgedFileBackFromANodeThatStillHasIt) {
  Replicate("art");
  const std::string bytes = Content(0);
  const Sha256Digest id = Sha256(bytes);
  ASSERT_TRUE(Upload(0, bytes));
  ASSERT_TRUE(Serves(1, bytes) && Serves(2, bytes));
  const std::shared_ptr<Repository> repository = Open(*nodes_[0], "art");
  ASSERT_TRUE(nodes_[0]->node->maintenance().Purge(
      *repository, {*git::ObjectId::FromHex(git::ObjectFormat::kSha256, id.ToHex())}, {},
      [](std::string_view) {}));
  std::filesystem::create_directories(std::filesystem::path(PathOf(1, bytes)).parent_path());
  std::ofstream(PathOf(1, bytes)) << bytes;

  EXPECT_FALSE(repository->RepairLfsFile(id, {}));

  EXPECT_FALSE(std::filesystem::exists(PathOf(0, bytes)));
  EXPECT_FALSE(repository->objects().lfs().IsLost(id));
}

TEST_F(ClusterLfsTest, ACheckAndAPurgeSayThatARepairDoesNotFit) {
  Replicate("art");
  const std::string bytes = Content(0);
  const std::string id = Sha256(bytes).ToHex();
  ASSERT_TRUE(Upload(0, bytes));
  const std::shared_ptr<Repository> repository = Open(*nodes_[0], "art");
  const git::SmallPush push =
      Push(*nodes_[0], "art", git::LfsPointerText(id, bytes.size())).value();
  ASSERT_TRUE(txn::RunTransaction(repository->transactions(), {}, [&](txn::Transaction& change) {
    return change.StageRef({.repository = repository->id(),
                            .name = "refs/heads/main",
                            .expected = {},
                            .value = txn::RefValue{.id = push.commit, .peeled = {}, .symref = ""}});
  }));
  nodes_[0]->disk.Fill("/incoming/lfs-");
  std::filesystem::remove(PathOf(0, bytes));

  const CheckReport checked = nodes_[0]->node->replica_checks().Run(*repository, {}).value();
  const Result<PurgeReport> purged = nodes_[0]->node->maintenance().Purge(
      *repository, {*git::ObjectId::FromHex(git::ObjectFormat::kSha256, id)}, {}, {});

  EXPECT_NE(checked.replicas.at(0).found.damages.at(0).reason.find("no space"), std::string::npos);
  ASSERT_FALSE(purged);
  EXPECT_EQ(purged.error().code(), Code::kResourceExhausted);
}

class ShortOfDescriptors final : public env::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  Result<std::string> ReadRange(const std::string& path, std::uint64_t offset,
                                std::size_t size_max) override {
    if (path.contains("/lfs/")) {
      return Error(Code::kInternal, "too many open files")
          .WithDetail(std::make_shared<env::Shortage>());
    }
    return below().ReadRange(path, offset, size_max);
  }
};

TEST_F(ClusterLfsTest, ACheckTakesNoFileForLostBecauseDescriptorsAreShort) {
  ASSERT_TRUE(Start(0).Create("art"));
  ASSERT_TRUE(Upload(0, Content(0)));
  Stop(0);
  World& world = Prepare(0);
  ShortOfDescriptors disk(world.files);
  world.node = Node::Open(world.options, world.EnvWith(disk, launcher_, world.logger)).value();

  EXPECT_FALSE(world.node->replica_checks().Run(*Open(world, "art"), {}));

  EXPECT_FALSE(Open(world, "art")->objects().lfs().IsLost(Sha256(Content(0))));
  Stop(0);
}

TEST_F(ClusterLfsTest, AFileThatCameBackCountsAsLostUntilAMajorityHasIt) {
  Replicate("art");
  const std::string bytes = Content(0);
  const Sha256Digest id = Sha256(bytes);
  ASSERT_TRUE(Upload(0, bytes));
  ASSERT_TRUE(Serves(1, bytes) && Serves(2, bytes));
  std::filesystem::remove(PathOf(0, bytes));
  std::fstream(PathOf(1, bytes), std::ios::in | std::ios::out) << "rot";
  std::filesystem::remove(PathOf(2, bytes));
  const std::shared_ptr<Repository> repository = Open(*nodes_[0], "art");
  ASSERT_FALSE(repository->RepairLfsFile(id, {}));
  ASSERT_TRUE(Upload(0, bytes));

  Stop(1);
  Stop(2);
  const Status alone = repository->SpreadLfsFile(id);
  ASSERT_FALSE(alone);
  EXPECT_EQ(alone.error().code(), Code::kUnavailable);
  EXPECT_TRUE(repository->objects().lfs().IsLost(id));

  Start(1);
  ASSERT_TRUE(Eventually([&] {
    return txn::AwaitSnapshot(repository->transactions()) && repository->SpreadLfsFile(id);
  }));
  EXPECT_TRUE(Serves(1, bytes));
  EXPECT_FALSE(repository->objects().lfs().IsLost(id));
}

TEST_F(ClusterLfsTest, AFileThatComesBackDuringACheckCostsNoReplica) {
  configure_ = [](NodeOptions& options) { options.scrub_interval = {}; };
  Replicate("art");
  const std::string bytes = Content(0);
  ASSERT_TRUE(Upload(0, bytes));
  ASSERT_TRUE(Serves(0, bytes) && Serves(1, bytes) && Serves(2, bytes));
  const std::vector<std::string> paths = {PathOf(0, bytes), PathOf(1, bytes), PathOf(2, bytes)};
  for (const std::string& path : paths) {
    std::fstream(path, std::ios::in | std::ios::out) << "rot";
  }
  const auto bring_back = [&](std::string_view step) {
    if (step.starts_with("hashing LFS files")) {
      EXPECT_TRUE(Eventually([&] { return ReportsDamage(1) && ReportsDamage(2); }));
      std::ofstream(paths[0]) << bytes;
    }
  };

  ASSERT_TRUE(
      nodes_[0]->node->replica_checks().Run(*Open(*nodes_[0], "art"), {.on_step = bring_back}));
  ASSERT_TRUE(nodes_[0]->node->replica_checks().Run(*Open(*nodes_[0], "art"), {}));

  for (std::size_t node = 0; node < 3; ++node) {
    EXPECT_TRUE(Serves(node, bytes)) << node;
    EXPECT_EQ(PathOf(node, bytes), paths[node]);
  }
}

TEST_F(ClusterLfsTest, AReplicaThatCannotStoreAFileIsReplaced) {
  configure_ = [](NodeOptions& options) { options.scrub_interval = {}; };
  Replicate("art");
  ASSERT_TRUE(Upload(0, Content(0)));
  ASSERT_TRUE(Serves(2, Content(0)));
  const std::filesystem::path folder = std::filesystem::path(PathOf(2, Content(0))).parent_path();
  Stop(2);
  std::filesystem::remove_all(folder);
  std::ofstream(folder) << "no folder";

  Start(2);

  EXPECT_TRUE(Eventually([&] { return Serves(2, Content(0)); }));
}

TEST_F(ClusterLfsTest, ACopyGoesOnWithoutALostFileAndReportsIt) {
  ASSERT_TRUE(Start(0).Create("art"));
  ASSERT_TRUE(Upload(0, Content(0)));
  ASSERT_TRUE(Upload(0, Content(1)));
  std::fstream(PathOf(0, Content(0)), std::ios::in | std::ios::out) << "rot";

  Start(1);

  ASSERT_TRUE(Eventually([&] { return ReportsDamage(1); }));
  EXPECT_TRUE(Serves(1, Content(1)));
  EXPECT_TRUE(Open(*nodes_[1], "art")->objects().lfs().IsLost(Sha256(Content(0))));
}

TEST_F(ClusterLfsTest, ANodeThatLeavesHandsOverTheLastIntactCopy) {
  Replicate("art");
  const std::string bytes = Content(0);
  ASSERT_TRUE(Upload(0, bytes));
  ASSERT_TRUE(Serves(1, bytes) && Serves(2, bytes));
  const std::string last = PathOf(2, bytes);
  std::fstream(PathOf(0, bytes), std::ios::in | std::ios::out) << "rot";
  std::fstream(PathOf(1, bytes), std::ios::in | std::ios::out) << "rot";

  ASSERT_TRUE(nodes_[0]->node->admin().RemoveNode(NodeId{3}));

  ASSERT_TRUE(
      Eventually([&] { return nodes_[0]->node->membership().DescribeNodes().size() == 2; }));
  EXPECT_FALSE(std::filesystem::exists(last));
  EXPECT_TRUE(Serves(0, bytes) || Serves(1, bytes));
}

TEST_F(ClusterLfsTest, AReplicaThatOpensMendsALostFolderOfFiles) {
  configure_ = [](NodeOptions& options) { options.scrub_interval = {}; };
  Replicate("art");
  ASSERT_TRUE(Upload(0, Content(0)));
  ASSERT_TRUE(Serves(2, Content(0)));
  const std::filesystem::path file = PathOf(2, Content(0));
  Stop(2);
  std::filesystem::remove_all(file.parent_path().parent_path());

  Start(2);

  EXPECT_TRUE(Eventually([&] { return Serves(2, Content(0)); }));
}

TEST_F(ClusterLfsTest, ErasingLeavesNoPartOfAnInterruptedCopy) {
  ASSERT_TRUE(Start(0).Create("art"));
  const std::shared_ptr<Repository> repository = Open(*nodes_[0], "art");
  const objects::NamedPack file{
      .digest = Sha256("secret"), .entry = {}, .kind = objects::PackKind::kLfsFile};
  ASSERT_FALSE(repository->objects().lfs().Copy(file, [](std::uint64_t offset) {
    return offset == 0 ? Result<std::string>("sec") : Error(Code::kUnavailable, "the node is lost");
  }));
  const auto has_part = [&] {
    const std::filesystem::directory_iterator incoming(
        std::filesystem::path(repository->objects().objects_directory()).parent_path() /
        "incoming");
    return std::any_of(begin(incoming), end(incoming), [](const auto& entry) {
      return entry.path().filename().string().starts_with("lfs-");
    });
  };
  ASSERT_TRUE(has_part());

  ASSERT_TRUE(
      repository->EraseRemoved(repository->transactions().status().applied, Erasure::kAllPacks));

  EXPECT_FALSE(has_part());
}

TEST_F(ClusterLfsTest, TheScrubberMendsDamagedAndLostFiles) {
  Resume("scrub");
  configure_ = [](NodeOptions& options) {
    options.scrub_interval = std::chrono::milliseconds(100);
  };
  Replicate("art");
  for (const bool lost : {false, true}) {
    const std::string bytes = Content(lost ? 1 : 0);
    ASSERT_TRUE(Upload(0, bytes));
    ASSERT_TRUE(Serves(1, bytes));
    if (lost) {
      std::filesystem::remove(PathOf(1, bytes));
    } else {
      std::fstream(PathOf(1, bytes), std::ios::in | std::ios::out) << "rot";
    }
    EXPECT_TRUE(Eventually([&] { return Serves(1, bytes); })) << lost;
  }
}

TEST_F(ClusterLfsTest, TheScrubberDoesNotSuspectACopyThatLacksFilesYet) {
  Resume("scrub");
  configure_ = [](NodeOptions& options) {
    options.scrub_interval = std::chrono::milliseconds(100);
    options.copy_bytes_per_second = 200'000;  // The copy lasts for several passes.
  };
  ASSERT_TRUE(Start(0).Create("art"));
  for (int file = 0; file < 3; ++file) {
    ASSERT_TRUE(Upload(0, Content(file)));
  }
  Start(1);
  Start(2);
  ASSERT_TRUE(Eventually([&] { return VotersOf(*nodes_[0], "art") == 3; }));
  for (std::size_t node = 1; node < 3; ++node) {
    EXPECT_EQ(nodes_[node]->logger.Count("partition copied"), 1) << node;
    EXPECT_EQ(nodes_[node]->logger.Count("replica may be damaged"), 0) << node;
  }
}

}  // namespace

}  // namespace quorate::cluster
