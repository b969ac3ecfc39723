// A cluster grows, loses nodes and replicas, and gets them back.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/digest.h"
#include "cluster/cluster_admin.h"
#include "cluster/common/no_local_replica.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/recovery/recovery.h"
#include "cluster/testing/cluster_fixture.h"

namespace quorate::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST_F(ClusterTest, OneNodeBecomesThree) {
  World& first = Start(0);
  ASSERT_TRUE(first.Create("group/old"));
  ASSERT_TRUE(Write(first, "group/old", "k", "before"));

  World& second = Start(1);
  EXPECT_EQ(second.node->id(), NodeId{2});
  World& third = Start(2);
  EXPECT_EQ(third.node->id(), NodeId{3});

  EXPECT_TRUE(Eventually([&] { return VotersOf(first, "group/old") == 3; }));
  for (World* node : {&first, &second, &third}) {
    EXPECT_EQ(Read(*node, "group/old", "k"), "before");
  }
  ASSERT_TRUE(Write(third, "group/old", "k", "after"));
  EXPECT_EQ(Read(second, "group/old", "k"), "after");
}

TEST_F(ClusterTest, ANodeWithoutAReplicaFindsOneThatHasIt) {
  for (std::size_t index = 0; index < 4; ++index) {
    Start(index).node->membership().Announce("http-" + std::to_string(index + 1));
  }
  ASSERT_TRUE(
      Eventually([&] { return nodes_[0]->node->admin().DescribeCluster()->nodes.size() == 4; }));
  ASSERT_TRUE(nodes_[0]->Create("group/new"));
  std::vector<NodeId> voters = nodes_[0]->node->admin().DescribePartitions()->back().voters;
  ASSERT_EQ(voters.size(), 3);
  World& fourth = **std::ranges::find_if(
      nodes_, [&](const auto& node) { return std::ranges::count(voters, node->node->id()) == 0; });

  const World::Found found = fourth.Find("group/new");
  ASSERT_FALSE(found);
  const NoLocalReplica* elsewhere = NoLocalReplicaOf(found.error());
  ASSERT_NE(elsewhere, nullptr);
  const auto refer = [&](const std::vector<NodeId>& failed) {
    auto [done, result] = World::Promise<Result<Referral>>();
    elsewhere->Refer({.actor = "10.0.0.9", .caller = "may read"}, Preference::kLeader, failed,
                     std::move(done));
    return result.get();
  };

  const Result<Referral> referral = refer({voters[0]});
  ASSERT_TRUE(referral) << referral.error().ToString();
  EXPECT_NE(referral->node, voters[0]);
  EXPECT_EQ(std::ranges::count(voters, referral->node), 1);
  EXPECT_EQ(referral->http_address, "http-" + std::to_string(referral->node.value));
  const auto repository = Open(*nodes_[referral->node.value - 1], "group/new");
  const ReferredClient client =
      RedeemTicket(*repository, referral->ticket, env::PosixClock().Monotonic())
          .value_or(ReferredClient());
  EXPECT_EQ(client.actor, "10.0.0.9");
  EXPECT_EQ(client.caller, "may read");
  EXPECT_EQ(refer(voters).error().code(), Code::kUnavailable);
}

TEST_F(ClusterTest, ANodeIsLostAndComesBack) {
  Start(0);
  Start(1);
  Start(2);
  ASSERT_TRUE(nodes_[1]->Create("new"));
  ASSERT_TRUE(Write(*nodes_[2], "new", "k", "1"));
  EXPECT_EQ(VotersOf(*nodes_[1], "new"), 3U);

  Stop(1);
  const Status written = Write(*nodes_[2], "new", "k", "2");
  ASSERT_TRUE(written) << written.error().ToString();
  EXPECT_EQ(Read(*nodes_[0], "new", "k"), "2");

  Start(1);
  EXPECT_EQ(Read(*nodes_[1], "new", "k"), "2");
}

// The others drop the log that the third node would need, as soon as they notice that it is away.
TEST_F(ClusterTest, AFollowerFetchesAPackBeforeItStoresTheEntry) {
  ReplicateAndCloseLast("large");
  std::string noise;
  while (noise.size() < 300'000) {
    noise += Sha256(std::to_string(noise.size())).view();
  }
  const Result<git::SmallPush> push = Push(*nodes_[0], "large", noise);
  ASSERT_TRUE(push) << push.error().ToString();

  World& late = Start(2);

  ASSERT_TRUE(Eventually([&] { return Read(late, "large", "k") == "1"; }));
  EXPECT_TRUE(Open(late, "large")->objects().Contains(push->blob).value());
  EXPECT_EQ(late.logger.Count("replica fenced"), 0U);
  EXPECT_EQ(late.logger.Count("partition copied"), 0U);
}

TEST_F(ClusterTest, AReplicaThatLagsGetsTheObjectsThatItLacks) {
  log_bytes_kept_ = 0;
  Start(0);
  Start(1);
  Start(2);
  ASSERT_TRUE(nodes_[0]->Create("lags"));
  ASSERT_TRUE(Push(*nodes_[0], "lags", std::string(50'000, 'x')));
  ASSERT_TRUE(Write(*nodes_[0], "lags", "k", "0"));
  EXPECT_TRUE(Eventually([&] { return Read(*nodes_[2], "lags", "k") == "0"; }));

  std::vector<git::ObjectId> missed;
  int round = 0;
  do {
    ASSERT_LT(++round, 20);
    Stop(2);
    for (int i = 0; i < 5; ++i) {
      const auto push = Push(*nodes_[0], "lags", std::to_string(round) + "." + std::to_string(i));
      ASSERT_TRUE(push) << push.error().ToString();
      missed.push_back(push->blob);
      std::this_thread::sleep_for(milliseconds(300));  // Or another round is needed.
    }
    ASSERT_TRUE(Write(*nodes_[0], "lags", "k", std::to_string(round)));
    Start(2);
    EXPECT_TRUE(Eventually([&] { return Read(*nodes_[2], "lags", "k") == std::to_string(round); }));
  } while (nodes_[2]->logger.Count("partition copied") == 0);
  const std::shared_ptr<Repository> copy = Open(*nodes_[2], "lags");
  ASSERT_NE(copy, nullptr);
  for (const git::ObjectId& id : missed) {
    EXPECT_TRUE(copy->objects().Contains(id).value());
  }
}

TEST_F(ClusterTest, AFourthNodeGetsItsShare) {
  Resume("balance");
  World& first = Start(0);
  Start(1);
  Start(2);
  for (const char* name : {"a", "b"}) {
    ASSERT_TRUE(first.Create(name));
    ASSERT_TRUE(Write(first, name, "k", name));
  }
  World& fourth = Start(3);
  const auto replicas = [&](std::uint64_t node) {
    const Result<NodeLoad> load = first.node->admin().DescribeLoad(NodeId{node});
    return load ? load->replicas : 0;
  };
  EXPECT_TRUE(
      Eventually([&] { return replicas(4) == 1 && replicas(1) + replicas(2) + replicas(3) == 5; }));
  std::string moved;
  const auto partitions = fourth.node->admin().DescribePartitions();
  ASSERT_TRUE(partitions);
  for (const PartitionDescription& partition : *partitions) {
    if (partition.id != kMetaPartition && std::ranges::count(partition.voters, NodeId{4}) > 0) {
      moved = partition.repositories.front();
    }
  }
  EXPECT_EQ(Read(fourth, moved, "k"), moved);
}

TEST_F(ClusterTest, ANodeThatStaysAwayIsReplaced) {
  configure_ = [](NodeOptions& options) { options.replace_after = seconds(1); };
  ReplicateAndCloseLast("a");
  World& fourth = Start(3);
  EXPECT_TRUE(Eventually([&] {
    return VotersOfLast(fourth) == std::vector{NodeId{1}, NodeId{2}, NodeId{4}};
  }));
  EXPECT_EQ(Read(fourth, "a", "k"), "1");
}

TEST_F(ClusterTest, ANodeLeavesThatHasMissedItsRemoval) {
  Replicate("a");
  World& fourth = Start(3);
  // It answers calls, but stores no entries.
  std::promise<void> disk_answers;
  fourth.log.Post([answers = disk_answers.get_future()] { answers.wait(); });
  EXPECT_TRUE(nodes_[0]->node->admin().RemoveNode(NodeId{4}));
  EXPECT_TRUE(
      Eventually([&] { return nodes_[0]->node->membership().DescribeNodes().size() == 3; }));
  disk_answers.set_value();
}

PartitionDescription DescribeNewestPartition(World& world) {
  const Result<ClusterDescription> cluster = world.node->admin().DescribeCluster();
  return cluster ? cluster->partitions.back() : PartitionDescription{};
}

TEST_F(ClusterTest, AnOrderedMoveEnds) {
  Resume("balance");
  World& first = Start(0);
  Start(1);
  Start(2);
  ASSERT_TRUE(first.Create("a"));
  World& fourth = Start(3);
  const PartitionId partition = DescribeNewestPartition(first).id;
  ASSERT_TRUE(Eventually([&] {  // The fourth node must be known, and the group have three votes.
    return first.node->admin().MoveReplica(partition, NodeId{2}, NodeId{4}).has_value();
  }));
  EXPECT_TRUE(Eventually([&] {
    const PartitionDescription group = DescribeNewestPartition(first);
    return std::ranges::count(group.voters, NodeId{4}) == 1 &&
           std::ranges::count(group.voters, NodeId{2}) == 0 && !group.move;
  })) << "the status lists the order until it has ended";
  EXPECT_TRUE(Write(fourth, "a", "k", "v"));
}

// With four voters, a split of the network into two and two would stop the repository.
TEST_F(ClusterTest, AGroupHasThreeVotersWhileTheReplicaOfItsLeaderMoves) {
  Resume("balance");
  World& first = Start(0);
  Start(1);
  Start(2);
  ASSERT_TRUE(first.Create("a"));
  World& fourth = Start(3);
  PartitionDescription group;
  NodeId from;
  ASSERT_TRUE(Eventually([&] {
    group = DescribeNewestPartition(first);
    from = group.leader;
    return first.node->admin().MoveReplica(group.id, from, NodeId{4}).has_value();
  }));
  std::size_t most_voters = 0;
  EXPECT_TRUE(Eventually([&] {
    group = DescribeNewestPartition(first);
    most_voters = std::max(most_voters, group.voters.size());
    return std::ranges::count(group.voters, NodeId{4}) == 1 &&
           std::ranges::count(group.voters, from) == 0;
  }));
  EXPECT_EQ(most_voters, 3U);
  EXPECT_TRUE(Write(fourth, "a", "k", "v"));
}

TEST_F(ClusterTest, ANodeWithAWrongClockDoesNotLead) {
  Resume("balance");
  World& first = Start(0);
  World& second = Start(1);
  Start(2);
  ASSERT_TRUE(first.Create("a"));
  first.clock.ahead = seconds(5);
  EXPECT_TRUE(Eventually([&] {
    const Result<NodeLoad> load = second.node->admin().DescribeLoad(NodeId{1});
    return load && load->leads == 0 &&
           !second.node->membership().DescribeNodes().front().problems.empty();
  }));
  EXPECT_TRUE(Write(first, "a", "k", "v"));
}

TEST_F(ClusterTest, ANodeThatMissedTooMuchCopiesTheDirectory) {
  log_bytes_kept_ = 0;
  Start(0);
  Start(1);
  Start(2);
  int round = 0;
  do {
    ASSERT_LT(++round, 20);
    Stop(2);
    for (int i = 0; i < 4; ++i) {
      const auto created =
          nodes_[0]->Create("new/" + std::to_string(round) + "-" + std::to_string(i));
      ASSERT_TRUE(created) << created.error().ToString();
      std::this_thread::sleep_for(milliseconds(300));  // Or another round is needed.
    }
    Start(2);
    EXPECT_NE(Open(*nodes_[2], "new/" + std::to_string(round) + "-3"), nullptr);
  } while (nodes_[2]->logger.Count("directory copied") == 0);
}

TEST_F(ClusterTest, ANodeThatMissesTooMuchWhileItRunsAsksForARestart) {
  log_bytes_kept_ = 0;
  ReplicateAndCloseLast("a");
  const auto asked = std::make_shared<std::atomic<bool>>(false);
  Prepare(2).options.on_old_directory = [asked] { *asked = true; };
  World& last = Start(*nodes_[2]);
  // Even with a full disk.
  last.mounts.SetSpace("",
                       env::FreeSpace{.bytes = NodeOptions().free_bytes_min - 1, .files = 1 << 30});

  for (int round = 0; !*asked; ++round) {
    ASSERT_LT(round, 20);
    network_.Cut(AddressOf(2), AddressOf(0));
    network_.Cut(AddressOf(2), AddressOf(1));
    for (int i = 0; i < 8; ++i) {
      ASSERT_TRUE(nodes_[0]->Create("new/" + std::to_string(8 * round + i)));
      std::this_thread::sleep_for(milliseconds(300));  // Or another round is needed.
    }
    const Lsn applied = nodes_[0]->node->meta().status().applied;
    network_.Heal();
    ASSERT_TRUE(
        Eventually([&] { return *asked || last.node->meta().status().applied >= applied; }));
  }
}

TEST_F(ClusterTest, ADamagedReplicaIsReplaced) {
  const PartitionId partition = ReplicateAndCloseLast("hurt");
  ASSERT_TRUE(nodes_[2]->DamageNewestEntry(partition));
  ASSERT_TRUE(Write(*nodes_[0], "hurt", "k", "2"));

  Start(2);
  EXPECT_EQ(Read(*nodes_[2], "hurt", "k"), "2");
  EXPECT_TRUE(Eventually([&] { return nodes_[2]->logger.Count("damaged replica deleted") > 0; }));
}

TEST_F(ClusterTest, ANodeWithAnOldCopyOfItsDataBecomesAnother) {
  ReplicateAndCloseLast("old");
  ASSERT_TRUE(nodes_[2]->Rejoin({AddressOf(1)}));
  ASSERT_TRUE(Write(*nodes_[0], "old", "k", "2"));
  // It is stopped when it has joined, and has no directory yet.
  World& cut_off = *nodes_[2];
  cut_off.options.cancelled = [&cut_off] { return cut_off.logger.Count("joined a cluster") > 0; };
  EXPECT_EQ(cut_off.Open().error().code(), Code::kCancelled);

  Start(2);
  EXPECT_EQ(nodes_[2]->node->id(), NodeId{4});
  EXPECT_EQ(Read(*nodes_[2], "old", "k"), "2");
  const auto members = [&] {
    std::vector<NodeId> ids;
    for (const NodeDescription& member : nodes_[0]->node->membership().DescribeNodes()) {
      ids.push_back(member.id);
    }
    return ids;
  };
  EXPECT_TRUE(Eventually([&] {
    return members() == std::vector{NodeId{1}, NodeId{2}, NodeId{4}};
  }));
  // Of the repository, and of the directory.
  EXPECT_TRUE(Eventually([&] { return nodes_[2]->logger.Count("damaged replica deleted") == 2; }));
  EXPECT_EQ(VotersOf(*nodes_[0], "old"), 3U);
  EXPECT_EQ(Read(*nodes_[2], "old", "k"), "2");

  Stop(2);
  Start(2);
  EXPECT_EQ(nodes_[2]->node->id(), NodeId{4});
  EXPECT_EQ(Read(*nodes_[2], "old", "k"), "2");
}

// The node has joined again, and lost the others before it had copies.
TEST_F(ClusterTest, ARecoveryUsesWhatWasSetAside) {
  const PartitionId partition = ReplicateAndCloseLast("old");
  nodes_[0]->Close();
  nodes_[1]->Close();
  ASSERT_TRUE(nodes_[2]->Rejoin({AddressOf(1)}));
  {
    World& world = *nodes_[2];
    const auto store =
        kv::RocksDbStore::Open(world.options.data_directory + "/db", {}, world.logger).value();
    const log::LogStore logs(*store, world.log.NewStrand(), {}, world.logger, world.metrics);
    LocalRecords records(*store);
    ASSERT_TRUE(records.Load());
    ASSERT_TRUE(records.SaveRejoined(
        *records.identity(),
        {{FirstStorageId(kMetaPartition), NextStorageId(FirstStorageId(kMetaPartition))},
         {FirstStorageId(partition), NextStorageId(FirstStorageId(partition))}}));
    const RecoveryPlan plan = PlanRecovery({Summarize(*store, logs).value()}).value();
    EXPECT_EQ(plan.groups.back().from, NodeId{3});
    ASSERT_TRUE(Recover(plan, std::string(16, 'n'), *store, logs));
  }
  Start(2);
  EXPECT_EQ(Read(*nodes_[2], "old", "k"), "1");
}

TEST_F(ClusterTest, ARecoveryEndsALogWhereItTurnsIntoAnotherHistory) {
  const PartitionId partition = ReplicateAndCloseLast("mixed");
  nodes_[0]->Close();
  nodes_[1]->Close();
  {
    World& world = *nodes_[2];
    const auto store =
        kv::RocksDbStore::Open(world.options.data_directory + "/db", {}, world.logger).value();
    log::LogStore logs(*store, world.log.NewStrand(), {}, world.logger, world.metrics);
    const ReplicaSummary before = Summarize(*store, logs)->replicas.back();
    LocalRecords records(*store);
    ASSERT_TRUE(records.Load());
    const StorageId storage_id = records.StoredAs(partition);
    // An entry fits only the state before it.
    const auto entries = logs.Read(storage_id, logs.FindTruncated(storage_id)->lsn.Next(),
                                   before.last.lsn.Next(), 1 << 20)
                             .value();
    const auto change = std::find_if(entries.rbegin(), entries.rend(), [](const auto& entry) {
      return entry.type == consensus::EntryType::kNormal && !entry.data.empty();
    });
    ASSERT_NE(change, entries.rend());
    consensus::Entry foreign = *change;
    foreign.lsn = before.last.lsn.Next();
    foreign.term = before.last.term;
    std::promise<void> stored;
    const auto strand = world.log.NewStrand();
    logs.Persist({.storage_id = storage_id, .entries = {foreign}}, *strand,
                 [&stored] { stored.set_value(); });
    stored.get_future().wait();

    const RecoveryPlan plan = PlanRecovery({Summarize(*store, logs).value()}).value();
    EXPECT_EQ(plan.groups.back().last, before.last);
    EXPECT_FALSE(plan.groups.back().complete);
    ASSERT_TRUE(Recover(plan, std::string(16, 'n'), *store, logs));
  }
  Start(2);
  EXPECT_EQ(Read(*nodes_[2], "mixed", "k"), "1");
}

TEST_F(ClusterTest, AMemberWhoseReplicaWasDeletedGetsANewOne) {
  const PartitionId partition = ReplicateAndCloseLast("hurt");
  ASSERT_TRUE(nodes_[2]->DeleteReplica(partition));
  const int copies = nodes_[2]->logger.Count("partition copied");

  Start(2);
  EXPECT_TRUE(Eventually([&] { return nodes_[2]->logger.Count("partition copied") > copies; }));
  EXPECT_EQ(Read(*nodes_[2], "hurt", "k"), "1");
}

TEST_F(ClusterTest, ADeletedRepositoryGoesEverywhere) {
  Start(0);
  Start(1);
  Start(2);
  ASSERT_TRUE(nodes_[0]->Create("gone"));
  Open(*nodes_[2], "gone");
  const Status deleted = nodes_[1]->Delete("gone");
  ASSERT_TRUE(deleted) << deleted.error().ToString();
  for (const auto& node : nodes_) {
    EXPECT_TRUE(Eventually([&] {
      const World::Found found = node->Find("gone");
      return !found && found.error().code() == Code::kNotFound;
    }));
  }
  const World::Found again = nodes_[2]->Create("gone");
  EXPECT_TRUE(again) << again.error().ToString();
}

TEST_F(ClusterTest, AGroupThatNobodyUsesSleepsUntilItIsNeeded) {
  idle_close_after_ = milliseconds(500);
  Start(0);
  Start(1);
  Start(2);
  ASSERT_TRUE(nodes_[0]->Create("quiet"));
  ASSERT_TRUE(Write(*nodes_[1], "quiet", "k", "1"));
  for (const auto& node : nodes_) {
    EXPECT_TRUE(Eventually([&] { return node->metrics.Value("quorate_partitions_open") == 0; }));
  }
  EXPECT_EQ(Read(*nodes_[2], "quiet", "k"), "1");
  EXPECT_TRUE(Write(*nodes_[2], "quiet", "k", "2"));
}

// Only the last node is short of space, and it leads none of the groups at first.
TEST_F(ClusterTest, GroupsSleepEarlyWhenANodeHasTooMany) {
  ReplicateAndCloseLast("a");
  Prepare(2).options.open_partitions_max = 4;
  World& last = Start(*nodes_[2]);
  for (int i = 0; i < 12; ++i) {
    ASSERT_TRUE(nodes_[0]->Create("many/" + std::to_string(i)));
    ASSERT_TRUE(Write(last, "many/" + std::to_string(i), "k", "v"));
  }
  EXPECT_TRUE(Eventually([&] { return last.metrics.Value("quorate_partitions_open") <= 4; }));
  EXPECT_EQ(Read(last, "many/0", "k"), "v");
}

TEST_F(ClusterTest, ANodeThatWasCutOffGetsWhatSleepingGroupsHave) {
  idle_close_after_ = milliseconds(500);
  Replicate("a");
  const auto sleeps = [&](std::size_t index) {
    return nodes_[index]->metrics.Value("quorate_partitions_open") == 0;
  };
  const auto applied = [&](std::size_t index) {
    return nodes_[index]->node->admin().DescribePartitions()->back().applied;
  };
  ASSERT_TRUE(Eventually([&] { return sleeps(0) && sleeps(1) && sleeps(2); }));
  network_.Cut(AddressOf(2), AddressOf(0));
  network_.Cut(AddressOf(2), AddressOf(1));
  ASSERT_TRUE(Write(*nodes_[0], "a", "k", "2"));
  ASSERT_TRUE(Eventually([&] { return sleeps(0) && sleeps(1); }));

  network_.Heal();
  EXPECT_TRUE(Eventually([&] { return applied(2) >= applied(0); }));
}

TEST_F(ClusterTest, APausedTaskRunsOnlyAfterItIsResumed) {
  configure_ = [](NodeOptions& options) { options.scrub_interval = milliseconds(100); };
  World& world = Start(0);
  const auto runs = [&world](std::string_view task) {
    return world.metrics.Value("quorate_task_runs_total", {{"task", std::string(task)}});
  };
  EXPECT_EQ(SetPausedTasks({"scrub", "balanse"}).error().code(), Code::kInvalidArgument);
  ASSERT_TRUE(Eventually([&] { return runs("hibernate") >= 5; }));
  for (const std::string_view task : kPausableTasks) {
    EXPECT_EQ(runs(task), 0) << task;
    Resume(task);
    EXPECT_TRUE(Eventually([&] { return runs(task) > 0; })) << task;
  }
}

}  // namespace
}  // namespace quorate::cluster
