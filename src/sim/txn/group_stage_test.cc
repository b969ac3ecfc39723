#include "sim/txn/group_stage.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "txn/testing/audit.h"
#include "txn/testing/test_ids.h"
#include "txn/testing/world.h"

namespace quorate::sim {
namespace {

constexpr std::uint64_t kSeeds = 8;

std::size_t KeepNothing(std::size_t) {
  return 0;
}

// Commits a side-stored pack with these bytes at `home`. In a new repository, which comes with it.
void CommitPack(GroupStage& stage, txn::Node& home, const std::string& bytes) {
  stage.Engage(home);
  txn::Transaction transaction = home.manager().Begin({}).value();
  ASSERT_TRUE(
      transaction.StageRepositoryCreate(kTestRepo, git::ObjectFormat::kSha1, "refs/heads/main"));
  auto pack = home.packs.NewSideStored(bytes);
  ASSERT_TRUE(pack->Persist());
  ASSERT_TRUE(transaction.StagePack(kTestRepo, std::move(pack)));
  bool committed = false;
  home.manager().Commit(
      std::move(transaction),
      [&committed](const Result<txn::CommitOutcome>& outcome) { committed = outcome.has_value(); });
  stage.Run();
  EXPECT_TRUE(committed);
}

TEST(GroupStageTest, LeadershipWandersAndGoesWhereItIsNeeded) {
  GroupStage stage(3, {});
  ASSERT_TRUE(stage.Open());
  std::set<txn::Node*> led;

  for (int i = 0; i < 50; ++i) {
    stage.Pause();
    led.insert(&stage.front());
    EXPECT_TRUE(stage.front().manager().status().leading);
    EXPECT_NE(&stage.ChooseHome(/*far=*/true), &stage.front());
  }
  EXPECT_EQ(led.size(), 3U);

  txn::Node& home = stage.ChooseHome(/*far=*/true);
  stage.Engage(home);
  EXPECT_EQ(&stage.front(), &home);
}

TEST(GroupStageTest, CrashesTheFrontAloneOrAll) {
  std::set<std::size_t> crashed;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    GroupStage stage(seed, {});
    ASSERT_TRUE(stage.Open());
    crashed.insert(stage.Crash(KeepNothing, {}).size());

    ASSERT_TRUE(stage.Open());
    EXPECT_EQ(txn::Audit(stage), std::vector<std::string>()) << seed;
  }
  EXPECT_EQ(crashed, (std::set<std::size_t>{1, 3}));
}

// Two that come back campaign beside the third: with seed 244 one leads, and loses it at once.
TEST(GroupStageTest, AfterAnOpeningTheFrontLeads) {
  for (std::uint64_t seed = 200; seed < 300; ++seed) {
    GroupStage stage(seed, {});
    ASSERT_TRUE(stage.Open());
    stage.CrashAlone(stage.front(), 0);
    const std::vector<txn::Node*> nodes = stage.nodes();
    txn::Node& another = *nodes[nodes[0] == &stage.front() ? 1 : 0];
    stage.CrashAlone(another, another.disk().unsynced());

    ASSERT_TRUE(stage.Open());
    EXPECT_TRUE(stage.front().manager().status().leading) << seed;
  }
}

TEST(GroupStageTest, WhatHappenedElsewhereCrashesWithTheFront) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    GroupStage stage(seed, {});
    ASSERT_TRUE(stage.Open());
    EXPECT_EQ(stage.Crash(KeepNothing, {&stage.ChooseHome(/*far=*/true)}).size(), 3U);
  }
}

TEST(GroupStageTest, APackBesideTheLogIsWhereItsEntryIs) {
  GroupStage stage(1, {});
  ASSERT_TRUE(stage.Open());

  CommitPack(stage, stage.ChooseHome(/*far=*/true), "large");

  for (txn::Node* node : stage.nodes()) {
    EXPECT_TRUE(node->packs.IsInstalled("large"));
  }
}

}  // namespace
}  // namespace quorate::sim
