// No single replica decides what is destroyed: inventories, checked copies, and the second witness of pruning.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>

#include "cluster/disk/data_directory.h"
#include "cluster/disk/inventory_record.h"
#include "cluster/recovery/recovery.h"
#include "cluster/scrubbing/replica_checks.h"
#include "cluster/testing/cluster_fixture.h"
#include "cluster/testing/rot.h"
#include "env/posix/file_system.h"
#include "kv/rocksdb_store.h"
#include "txn/blocking.h"
#include "txn/testing/await_commit.h"

namespace quorate::cluster {
namespace {

// Lets Git overlook all blobs when it plans a removal, as a wrong bitmap with a valid checksum would.
class BlindLauncher final : public env::ChildLauncher {
 public:
  Result<std::unique_ptr<env::Child>> Launch(const env::ChildOptions& options) override {
    env::ChildOptions changed = options;
    if (blind && std::ranges::count(options.argv, "--use-bitmap-index") > 0) {
      changed.argv.emplace_back("--filter=blob:none");
    }
    return real_.Launch(changed);
  }
  std::atomic<bool> blind = false;

 private:
  env::PosixChildLauncher real_;
};

class ClusterWitnessTest : public ClusterTest {
 public:
  ~ClusterWitnessTest() override {
    for (const auto& node : nodes_) {
      node->Close();  // Before git_ is destroyed.
    }
  }

 protected:
  ClusterWitnessTest() {
    Resume("scrub");
    configure_ = [this](NodeOptions& options) { options.scrub_interval = scrub_interval_; };
  }

  // Starts the nodes, with the repository "a" that has one branch in one durable pack.
  void Begin(std::size_t count) {
    for (std::size_t index = 0; index < count; ++index) {
      Prepare(index).launcher = &git_;
      Start(*nodes_[index]);
    }
    partition_ = nodes_[0]->Create("a").value()->partition();
    ASSERT_TRUE(Eventually([&] { return VotersOf(*nodes_[0], "a") == count; }));
    main_ = Push(*nodes_[0], "a", "main").value();
    const std::shared_ptr<Repository> repository = Open(*nodes_[0], "a");
    txn::Transaction transaction = repository->transactions().Begin({}).value();
    ASSERT_TRUE(transaction.StageRef(
        {.repository = repository->id(),
         .name = "refs/heads/main",
         .expected = {},
         .value = txn::RefValue{.id = main_.commit, .peeled = {}, .symref = ""}}));
    ASSERT_TRUE(txn::AwaitCommit(repository->transactions(), std::move(transaction)));
    for (std::size_t index = 0; index < count; ++index) {
      ASSERT_TRUE(Has(index, main_.blob));
      ASSERT_TRUE(Open(*nodes_[index], "a")->transactions().SyncObjects());
    }
  }

  std::string Data(std::size_t index) const { return nodes_[index]->options.data_directory; }
  std::string Root(std::size_t index) const {
    return DataDirectory::PartitionIn(Data(index), FirstStorageId(partition_));
  }
  bool Has(std::size_t index, const git::ObjectId& id) {
    const std::shared_ptr<Repository> repository = Open(*nodes_[index], "a");
    return repository != nullptr && txn::AwaitSnapshot(repository->transactions()) &&
           repository->objects().Contains(id).value();
  }
  bool Logs(std::size_t index, const std::string& event) {
    return Eventually([&] { return nodes_[index]->logger.Count(event) > 0; });
  }
  ReplicaFindings Findings() const {
    return nodes_[0]->node->admin().DescribeCluster()->nodes[0].findings.value();
  }
  Result<PruneReport> Prune(const PruneOptions& options = {}) {
    return nodes_[0]->node->maintenance().Prune(*Open(*nodes_[0], "a"), options);
  }
  std::unique_ptr<kv::RocksDbStore> StopAndOpenStore(std::size_t index) {
    nodes_[index]->Close();
    return kv::RocksDbStore::Open(Data(index) + "/db", {}, nodes_[index]->logger).value();
  }
  // As a release without inventories leaves it: the replica has moved on, and the record has not.
  void StopWithOutdatedInventory() {
    const objects::Inventory before{.packs = {{"pack-repacked", {}}}, .verified = true};
    ASSERT_TRUE(InventoryRecord(*StopAndOpenStore(0), FirstStorageId(partition_))
                    .Save(before, Lsn{6}, true));
  }

  std::chrono::seconds scrub_interval_{0};
  BlindLauncher git_;
  PartitionId partition_;
  git::SmallPush main_;
};

TEST_F(ClusterWitnessTest, AReplicaWithoutItsFolderServesNoClientUntilItIsReplaced) {
  Begin(3);
  nodes_[2]->Close();
  std::filesystem::remove_all(Root(2));
  Start(2);

  EXPECT_TRUE(Has(2, main_.blob));
  EXPECT_TRUE(Logs(2, "partition copied"));
}

TEST_F(ClusterWitnessTest, ScrubbingFindsAPackThatIsLostWithItsIndex) {
  Begin(1);
  nodes_[0]->Close();
  std::filesystem::remove_all(Root(0) + "/objects/pack");
  scrub_interval_ = std::chrono::seconds(1);
  Start(0);

  EXPECT_TRUE(Eventually([&] { return Findings().damaged == std::vector{partition_}; }));
  EXPECT_EQ(Prune().error().code(), Code::kCorruption);
}

TEST_F(ClusterWitnessTest, TheStatusShowsWhatACheckHasFound) {
  Begin(1);
  Rot(ListPacks(Data(0)).at(0));

  ASSERT_TRUE(nodes_[0]->node->replica_checks().Run(*Open(*nodes_[0], "a"), {}));
  EXPECT_EQ(Findings().damaged, std::vector{partition_});
}

TEST_F(ClusterWitnessTest, PruningOutlastsALeaderChangeBeforeItsEntryIsCommitted) {
  Begin(3);
  const git::SmallPush unneeded = Push(*nodes_[0], "a", "unneeded").value();
  const std::shared_ptr<Repository> repository = Open(*nodes_[0], "a");
  ASSERT_TRUE(repository->transactions().status().leading);
  for (const std::size_t other : {1U, 2U}) {
    network_.SetDelay(AddressOf(0), AddressOf(other), std::chrono::milliseconds(50));
  }
  Result<PruneReport> pruned = PruneReport();
  std::jthread pruning([&] { pruned = Prune(); });

  // The entry reaches the others, but their acknowledgements are lost.
  EXPECT_TRUE(Eventually([&] { return repository->transactions().status().in_flight > 0; }));
  network_.CutOneWay(AddressOf(1), AddressOf(0));
  network_.CutOneWay(AddressOf(2), AddressOf(0));
  EXPECT_TRUE(Eventually([&] { return !repository->transactions().status().leading; }));
  network_.Heal();
  pruning.join();

  ASSERT_TRUE(pruned) << pruned.error().ToString();
  EXPECT_EQ(pruned->objects, 3U);
  EXPECT_NE(pruned->entry, Lsn{});
  EXPECT_FALSE(Has(1, unneeded.blob));
}

TEST_F(ClusterWitnessTest, PruningAtOnceAcceptsTheLossOfWhatNoReferenceNeeds) {
  Begin(1);
  nodes_[0]->Close();
  std::filesystem::copy(Root(0), Data(0) + "-older", std::filesystem::copy_options::recursive);
  ASSERT_TRUE(Push(Start(0), "a", "unneeded"));
  ASSERT_TRUE(Has(0, main_.blob));
  nodes_[0]->Close();
  std::filesystem::remove_all(Root(0));
  std::filesystem::rename(Data(0) + "-older", Root(0));
  Start(0);

  EXPECT_EQ(Prune({.grace = std::chrono::days(10)}).error().code(), Code::kCorruption);
  EXPECT_EQ(Findings().damaged, std::vector{partition_});
  ASSERT_TRUE(Prune());
  EXPECT_TRUE(Eventually([&] { return Findings().damaged.empty(); }));
}

TEST_F(ClusterWitnessTest, AnOutdatedInventoryIsTakenAgainAfterACheck) {
  Begin(1);
  StopWithOutdatedInventory();
  scrub_interval_ = std::chrono::seconds(1);
  Start(0);

  ASSERT_TRUE(Logs(0, "inventory verified"));
  EXPECT_EQ(nodes_[0]->logger.Count("replica may be damaged"), 0);
  std::filesystem::remove_all(Root(0) + "/objects/pack");
  EXPECT_FALSE(Open(*nodes_[0], "a")->objects().CompareInventory());
}

TEST_F(ClusterWitnessTest, ANodeThatHasLostAPackCatchesUpOnlyWithItsCopy) {
  Begin(3);
  nodes_[2]->Close();
  std::filesystem::remove_all(Root(2) + "/objects/pack");
  Start(2);

  ASSERT_TRUE(
      Eventually([&] { return nodes_[2]->node->membership().CheckCaughtUp().has_value(); }));
  EXPECT_TRUE(Has(2, main_.blob));
}

TEST_F(ClusterWitnessTest, ALossBeforeTheFirstInventoryIsFound) {
  Begin(1);
  StopWithOutdatedInventory();
  std::filesystem::remove_all(Root(0));
  Start(0);

  EXPECT_FALSE(Has(0, main_.blob));
  EXPECT_TRUE(Eventually([&] { return Findings().damaged == std::vector{partition_}; }));
  EXPECT_EQ(nodes_[0]->logger.Count("inventory verified"), 0);
}

TEST_F(ClusterWitnessTest, ACopyThatLacksObjectsIsRefusedAlthoughItsSourceKnowsOfNoLoss) {
  Begin(1);
  ASSERT_TRUE(InventoryRecord(*StopAndOpenStore(0), FirstStorageId(partition_))
                  .Save({.verified = true}, Lsn{1000}, true));
  std::filesystem::remove_all(Root(0));
  Start(0);
  Start(1);

  EXPECT_TRUE(Logs(1, "is needed and missing"));
  EXPECT_EQ(nodes_[1]->logger.Count("partition copied"), 0);
}

TEST_F(ClusterWitnessTest, AnotherReplicaRefusesAWrongPlan) {
  Begin(3);
  const git::SmallPush unneeded = Push(*nodes_[0], "a", "unneeded").value();
  git_.blind = true;

  EXPECT_THAT(Prune().error().message(),
              testing::HasSubstr("finds that object " + main_.blob.ToHex()));
  EXPECT_TRUE(Has(0, main_.blob) && Has(2, main_.blob) && Has(2, unneeded.blob));
  EXPECT_EQ(Findings().disputed, std::vector{partition_});

  git_.blind = false;
  EXPECT_EQ(Prune().value().objects, 3U);
  EXPECT_TRUE(Findings().disputed.empty());
}

TEST_F(ClusterWitnessTest, TheOnlyReplicaRefusesAWrongPlan) {
  Begin(1);
  git_.blind = true;

  EXPECT_EQ(Prune().error().code(), Code::kCorruption);
  EXPECT_EQ(Prune({.named = {main_.blob}}).error().code(), Code::kCorruption) << "a purge";
  EXPECT_TRUE(Has(0, main_.blob));
  EXPECT_EQ(Findings().disputed, std::vector{partition_});
}

TEST_F(ClusterWitnessTest, AReadReplicaIsNoWitness) {
  Begin(1);
  Prepare(1).options.read_replica = true;
  Start(*nodes_[1]);
  ASSERT_TRUE(Eventually([&] { return Has(1, main_.blob); }));
  git_.blind = true;

  const Error refusal = Prune().error();
  EXPECT_EQ(refusal.code(), Code::kCorruption);
  EXPECT_THAT(refusal.message(), testing::Not(testing::HasSubstr("node 2 finds")));
}

TEST_F(ClusterWitnessTest, ARecoveryPrefersAReplicaThatHasItsFiles) {
  Begin(3);
  nodes_[2]->Close();
  std::vector<NodeSummary> survivors;
  env::PosixFileSystem files;
  for (const std::size_t index : {0U, 1U}) {
    World& world = *nodes_[index];
    const auto store = StopAndOpenStore(index);
    const log::LogStore logs(*store, world.log.NewStrand(), {}, world.logger, world.metrics);
    std::filesystem::remove_all(Root(0));
    survivors.push_back(Summarize(*store, logs).value());
    ASSERT_TRUE(NoteDamagedReplicas(*store, logs, files, Data(index), survivors.back()));
  }

  EXPECT_TRUE(survivors.front().replicas.back().fenced);
  EXPECT_EQ(PlanRecovery(survivors).value().groups.back().from, NodeId{2});
}

}  // namespace
}  // namespace quorate::cluster
