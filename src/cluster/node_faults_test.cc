// What a node does with a repository that is damaged, with one that it cannot make, and with those
// that nobody uses.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "cluster/cluster_admin.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/event_feed.h"
#include "cluster/node.h"
#include "cluster/partition/partition.h"
#include "cluster/testing/world.h"
#include "env/testing/file_system_wrapper.h"
#include "env/testing/temporary_folder.h"
#include "git/testing/pack_builder.h"
#include "kv/rocksdb_store.h"

namespace quorate::cluster {
namespace {

using testing::ElementsAre;

// A disk that takes as long to remove a folder as a test wants.
class SlowRemoval final : public env::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  void Hold() { holds_ = true; }
  void LetGo() { let_go_.set_value(); }
  // Until a removal has begun.
  void AwaitRemoval() { begun_.get_future().wait(); }

  Status RemoveAll(const std::string& path) override {
    if (holds_) {
      std::call_once(first_, [this] { begun_.set_value(); });
      gone_.wait();
    }
    return below().RemoveAll(path);
  }

 private:
  std::atomic<bool> holds_ = false;
  std::once_flag first_;
  std::promise<void> begun_;
  std::promise<void> let_go_;
  const std::shared_future<void> gone_ = let_go_.get_future().share();
};

// A disk on which no folder can be made while it is broken.
class BrokenFolders final : public env::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  void Break(bool broken) { broken_ = broken; }

  Status CreateDirectories(const std::string& path) override {
    return broken_ ? Status(Error(Code::kInternal, path + ": input/output error"))
                   : below().CreateDirectories(path);
  }

 private:
  std::atomic<bool> broken_ = false;
};

class NodeFaultsTest : public testing::TestWithParam<LogMode> {
 protected:
  std::unique_ptr<Node> OpenOver(env::FileSystem& files) {
    return Node::Open(world_.options, {.core = world_.core,
                                       .storage = world_.storage,
                                       .log = world_.log,
                                       .remote = world_.remote,
                                       .watch = world_.watch,
                                       .files = files,
                                       .mounts = world_.mounts,
                                       .children = world_.children,
                                       .clock = world_.clock,
                                       .wall = world_.wall,
                                       .timers = world_.timers,
                                       .random = world_.random,
                                       .logger = world_.logger,
                                       .metrics = world_.metrics})
        .value();
  }

  // Makes the directory name repositories "name0" ... that have no partition. The node is closed.
  void NameWithoutMaking(int count) {
    ChangeCatalog([count](Catalog& catalog) {
      std::vector<std::future<Status>> adding;
      for (int i = 0; i < count; ++i) {
        auto [taken, id] = World::Promise<Result<PartitionId>>();
        catalog.TakeId(std::move(taken));
        auto [done, added] = World::Promise<Status>();
        catalog.Add("name" + std::to_string(i),
                    {.state = CatalogRecord::State::kReady,
                     .partition = id.get().value(),
                     .default_branch = "refs/heads/main"},
                    NameRules(), std::move(done));
        adding.push_back(std::move(added));
      }
      for (auto& one : adding) {
        ASSERT_TRUE(one.get());
      }
    });
  }

  // As if marking it as ready had failed.
  void MarkAsCreating(const std::string& name) {
    ChangeCatalog([&name](Catalog& catalog) {
      auto [done, marked] = World::Promise<Status>();
      catalog.SetState(catalog.Find(name)->partition, CatalogRecord::State::kCreating,
                       std::move(done));
      ASSERT_TRUE(marked.get());
    });
  }

  // The node is closed.
  void ChangeCatalog(const std::function<void(Catalog&)>& change) {
    const auto stores = std::make_shared<NodeStores>();
    stores->store =
        kv::RocksDbStore::Open(world_.options.data_directory + "/db", {}, world_.logger).value();
    stores->states = std::make_unique<kv::GroupWriter>(*stores->store, world_.storage.NewStrand());
    stores->logs =
        std::make_unique<log::LogStore>(*stores->store, world_.storage.NewStrand(),
                                        log::LogStoreOptions{}, world_.logger, world_.metrics);
    auto [opened, opening] = World::Promise<Result<std::shared_ptr<Partition>>>();
    Partition::Open({.id = kMetaPartition,
                     .storage_id = FirstStorageId(kMetaPartition),
                     .log_mode = GetParam()},
                    world_.env(), stores, std::move(opened));
    std::shared_ptr<Partition> meta = opening.get().value();
    {
      const auto strand = world_.storage.NewStrand();
      const ClusterVersion unloaded(1, world_.wall, world_.logger, {});
      const EventFeed events({.self = {},
                              .cluster_id = {},
                              .meta = meta->transactions(),
                              .version = unloaded,
                              .clock = world_.wall});
      Catalog catalog(*strand, {});
      ASSERT_TRUE(catalog.Load(meta->transactions(), events));
      change(catalog);
    }
    std::promise<void> stopped;
    meta->Stop([&stopped] { stopped.set_value(); });
    stopped.get_future().wait();
    meta.reset();
    ASSERT_TRUE(stores->partition_count->WaitUntilNone(std::chrono::minutes(1)));
  }

  std::vector<std::string> Fenced() {
    std::vector<std::string> names;
    const auto all = world_.node->admin().DescribePartitions().value();
    for (const PartitionDescription& one : all) {
      if (one.fenced) {
        names.insert(names.end(), one.repositories.begin(), one.repositories.end());
      }
    }
    return names;
  }

  static Status CommitPack(Repository& repository, const git::SmallPush& push) {
    const auto receiver = repository.objects().NewReceiver();
    QUORATE_TRY(receiver->Write(push.pack));
    auto pack = QUORATE_TRY(receiver->Finish());
    txn::Transaction transaction = QUORATE_TRY(repository.transactions().Begin({}));
    QUORATE_TRY(transaction.StagePack(repository.id(), std::move(pack)));
    auto [done, committed] = World::Promise<Result<txn::CommitOutcome>>();
    repository.transactions().Commit(std::move(transaction), std::move(done));
    QUORATE_TRY(committed.get());
    return Ok();
  }
  double open_partitions() { return world_.metrics.Value("quorate_partitions_open").value(); }

  const env::TemporaryFolder folder_;
  World world_{folder_.path() + "/data", GetParam()};
};

TEST_P(NodeFaultsTest, ALateStepOfADeletionOrCreationChangesNoRecord) {
  using State = CatalogRecord::State;
  ASSERT_TRUE(world_.Open());
  const PartitionId old = world_.Create("a").value()->partition();
  ASSERT_TRUE(world_.Delete("a"));
  const PartitionId present = world_.Create("a").value()->partition();
  world_.Close();

  ChangeCatalog([&](Catalog& catalog) {
    const auto set = [&](PartitionId partition, State state) {
      auto [done, marked] = World::Promise<Status>();
      catalog.SetState(partition, state, std::move(done));
      return marked.get();
    };
    EXPECT_FALSE(set(old, State::kDeleting));
    auto [done, removed] = World::Promise<Status>();
    catalog.Remove(old, std::move(done));
    EXPECT_TRUE(removed.get());
    EXPECT_EQ(catalog.Find("a").value().state, State::kReady);

    EXPECT_TRUE(set(present, State::kDeleting));
    EXPECT_FALSE(set(present, State::kReady));
  });
}

TEST_P(NodeFaultsTest, ADamagedEntryFencesOneRepositoryAndItsNeighboursGoOn) {
  ASSERT_TRUE(world_.Open());
  for (const char* name : {"before", "damaged", "behind"}) {
    ASSERT_TRUE(World::Write(**world_.Create(name), "k", "v"));
  }
  const PartitionId damaged = world_.Find("damaged").value()->partition();
  world_.Close();
  ASSERT_TRUE(world_.DamageNewestEntry(damaged));

  ASSERT_TRUE(world_.Open());

  for (int ask = 0; ask < 2; ++ask) {
    const World::Found found = world_.Find("damaged");
    ASSERT_FALSE(found);
    EXPECT_EQ(found.error().code(), Code::kCorruption) << found.error().ToString();
  }
  EXPECT_THAT(Fenced(), ElementsAre("damaged"));
  for (const char* name : {"before", "behind"}) {
    const auto neighbour = world_.Find(name);
    ASSERT_TRUE(neighbour) << neighbour.error().ToString();
    EXPECT_EQ(World::Read(**neighbour, "k").value(), "v");
    EXPECT_TRUE(World::Write(**neighbour, "k", "w"));
  }
  EXPECT_TRUE(world_.Create("another"));
  EXPECT_TRUE(world_.Delete("damaged"));
  EXPECT_TRUE(world_.Create("damaged"));
  EXPECT_TRUE(Fenced().empty());
}

// The commits are in the log. As long as their objects cannot be written, the repository cannot be
// used. Once they can, it needs no restart.
TEST_P(NodeFaultsTest, ARepositoryOpensAgainWhenADiskErrorIsOver) {
  BrokenFolders files(world_.files);
  world_.node = OpenOver(files);
  git::SmallPush last;
  {
    const auto repository = world_.Create("a").value();
    files.Break(true);
    // So many that they no longer fit into memory.
    for (int i = 0; i < 400; ++i) {
      git::SmallPush push = git::MakeSmallPush(git::ObjectFormat::kSha1, std::to_string(i));
      if (!CommitPack(*repository, push)) {
        break;
      }
      last = std::move(push);
    }
    EXPECT_FALSE(World::Read(*repository, "k"));
  }
  EXPECT_FALSE(world_.Find("a"));

  files.Break(false);

  {
    const World::Found again = world_.Find("a");
    EXPECT_TRUE(again) << again.error().ToString();
    EXPECT_TRUE(again && (*again)->objects().Contains(last.commit).value());
    EXPECT_TRUE(again && World::Write(**again, "k", "v"));
  }
  world_.Close();  // It uses the files.
}

// It is opened once, and all who wait for that hear the same; nobody else waits.
TEST_P(NodeFaultsTest, WhoeverWaitsForAnOpeningThatFailsIsToldWhy) {
  ASSERT_TRUE(world_.Open());
  const PartitionId damaged = world_.Create("damaged").value()->partition();
  ASSERT_TRUE(world_.Create("sound"));
  world_.Close();
  ASSERT_TRUE(world_.DamageNewestEntry(damaged));
  ASSERT_TRUE(world_.Open());

  std::vector<std::future<World::Found>> asked;
  for (int i = 0; i < 20; ++i) {
    auto [done, found] = World::Promise<World::Found>();
    world_.node->repositories().Find("damaged", std::move(done));
    asked.push_back(std::move(found));
  }
  EXPECT_TRUE(world_.Find("sound"));
  for (auto& one : asked) {
    const World::Found found = one.get();
    ASSERT_FALSE(found);
    EXPECT_EQ(found.error().code(), Code::kCorruption);
  }
  EXPECT_EQ(world_.logger.Count("repository cannot be opened repository=damaged"), 1);
}

TEST_P(NodeFaultsTest, AHandleThatIsHeldWhileItsNodeStopsGetsErrors) {
  ASSERT_TRUE(world_.Open());
  auto held = world_.Create("a").value();

  world_.node->Stop();

  EXPECT_EQ(held->transactions().Begin({}).error().code(), Code::kUnavailable);
  EXPECT_FALSE(World::Write(*held, "k", "v"));
  EXPECT_EQ(world_.Find("a").error().code(), Code::kUnavailable);
  held.reset();
  world_.node.reset();
}

// Something stands where the new partition's directory should be.
TEST_P(NodeFaultsTest, ACreationThatFailsHalfWayLeavesNothing) {
  ASSERT_TRUE(world_.Open());
  const PartitionId last = world_.Create("a").value()->partition();
  const std::string in_the_way =
      world_.options.data_directory + "/partitions/" + std::to_string(last.value + 1);
  ASSERT_TRUE(world_.files.WriteFile(in_the_way, "not a directory"));

  EXPECT_FALSE(world_.Create("b"));

  EXPECT_EQ(world_.logger.Count("repository not created repository=b"), 1);
  EXPECT_EQ(world_.Find("b").error().code(), Code::kNotFound);
  EXPECT_EQ(world_.node->repositories().List()->size(), 1U);
  EXPECT_EQ(world_.node->admin().DescribePartitions()->size(), 2U);  // Meta, and that of "a".
  EXPECT_FALSE(world_.files.Exists(in_the_way));
  const auto again = world_.Create("b");
  ASSERT_TRUE(again) << again.error().ToString();
  EXPECT_TRUE(World::Write(**again, "k", "v"));
}

// It was finished, and pushed to, though its record does not say so.
TEST_P(NodeFaultsTest, ACreationThatIsResumedAndFailsDestroysNothing) {
  ASSERT_TRUE(world_.Open());
  PartitionId partition;
  {
    const auto created = world_.Create("a").value();
    ASSERT_TRUE(World::Write(*created, "k", "v"));
    ASSERT_TRUE(created->objects().PrepareForGit());  // Makes its folder.
    partition = created->partition();
  }
  world_.Close();
  MarkAsCreating("a");
  ASSERT_TRUE(world_.DamageNewestEntry(partition));

  ASSERT_TRUE(world_.Open());

  EXPECT_EQ(world_.Find("a").error().code(), Code::kCorruption);
  EXPECT_TRUE(world_.files.Exists(world_.options.data_directory + "/partitions/" +
                                  std::to_string(partition.value)));
}

TEST_P(NodeFaultsTest, ARepositoryThatNobodyUsesIsClosedAndOpenedWhenAskedFor) {
  world_.options.sync_interval = std::chrono::milliseconds(1);
  world_.options.idle_close_after = std::chrono::nanoseconds(0);
  ASSERT_TRUE(world_.Open());
  const auto held = world_.Create("held").value();
  ASSERT_TRUE(World::Write(**world_.Create("unused"), "k", "v"));

  while (open_partitions() > 1) {
    std::this_thread::yield();
  }

  EXPECT_TRUE(World::Write(*held, "k", "v"));  // The round that closed the other left it alone.
  EXPECT_EQ(World::Read(*world_.Find("unused").value(), "k").value(), "v");
}

// Indexing a large repository takes longer than the time after which it counts as unused.
TEST_P(NodeFaultsTest, AnUnusedRepositoryStaysOpenUntilItsRepackEnds) {
  world_.options.sync_interval = std::chrono::milliseconds(1);
  world_.options.idle_close_after = std::chrono::nanoseconds(0);
  ASSERT_TRUE(world_.Open());
  std::shared_ptr<Repository> held = world_.Create("large").value();
  Repository& large = *held;
  bool has_paused = false;
  const auto release_for_a_round = [&](std::string_view /*step*/) {
    const std::weak_ptr<Repository> released = std::exchange(held, nullptr);
    has_paused = true;
    EXPECT_TRUE(world_.Create("unused"));
    while (open_partitions() > 1) {
      std::this_thread::yield();
    }
    held = released.lock();
  };

  for (int push = 0; !has_paused; ++push) {  // Housekeeping may have done the work.
    ASSERT_TRUE(
        CommitPack(large, git::MakeSmallPush(git::ObjectFormat::kSha1, std::to_string(push))));
    ASSERT_TRUE(large.Repack({.on_step = release_for_a_round}));
  }
}

// Removing a large repository takes long. Others must not wait for it, however many are removed.
TEST_P(NodeFaultsTest, PushesGoOnWhileRepositoriesAreRemoved) {
  SlowRemoval files(world_.files);
  world_.node = OpenOver(files);
  const auto kept = world_.Create("kept").value();
  for (const char* name : {"a", "b", "c"}) {
    ASSERT_TRUE(world_.Create(name));
  }
  files.Hold();
  std::vector<std::future<Status>> deletions;
  for (const char* name : {"a", "b", "c"}) {
    auto [done, deleted] = World::Promise<Status>();
    world_.node->repositories().Delete(name, std::move(done));
    deletions.push_back(std::move(deleted));
  }
  files.AwaitRemoval();

  for (int i = 0; i < 20; ++i) {
    EXPECT_TRUE(World::Write(*kept, std::to_string(i), "v"));  // Or it waits for ever.
    EXPECT_EQ(World::Read(*kept, std::to_string(i)).value(), "v");
  }

  files.LetGo();
  for (std::future<Status>& deleted : deletions) {
    EXPECT_TRUE(deleted.get());
  }
  world_.Close();
}

// Reads the names, but touches no partition: theirs are not even there.
TEST_P(NodeFaultsTest, AStartOpensNoneOfAThousandRepositories) {
  constexpr int kRepositories = 1000;
  ASSERT_TRUE(world_.Open());
  ASSERT_TRUE(World::Write(**world_.Create("real"), "k", "v"));
  world_.Close();
  NameWithoutMaking(kRepositories);

  ASSERT_TRUE(world_.Open());

  EXPECT_EQ(world_.node->repositories().List()->size(), 1U + kRepositories);
  EXPECT_EQ(open_partitions(), 0);
  EXPECT_EQ(world_.logger.Count("repository cannot be opened"), 0);
  EXPECT_EQ(World::Read(*world_.Find("real").value(), "k").value(), "v");
  EXPECT_EQ(world_.Find("name777").error().code(), Code::kCorruption);
}

INSTANTIATE_TEST_SUITE_P(Modes, NodeFaultsTest, testing::Values(LogMode::kRaft, LogMode::kLocal),
                         [](const auto& tested) {
                           return tested.param == LogMode::kRaft ? "Raft" : "Local";
                         });

}  // namespace
}  // namespace quorate::cluster
