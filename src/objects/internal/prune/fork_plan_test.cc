// Forks that share what their tips reach, against a plan that remembers nothing.
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "objects/internal/prune/reach_layers.h"
#include "objects/object_cache.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects {
namespace {

class ForkPlanTest : public ObjectStoreFixture {
 protected:
  using Ids = std::vector<git::ObjectId>;

  git::ObjectId Push(const Ids& parents) {
    const git::SmallPush push = Small(std::to_string(newest_.value), parents);
    Install(push.pack);
    return push.commit;
  }
  std::unique_ptr<ObjectStore> NewFork() {
    auto fork = ObjectStore::Open(directory_.path() + "/fork-" + std::to_string(++forks_),
                                  GetParam(), files_, children_, random_, {.cache = cache_})
                    .value();
    EXPECT_TRUE(fork->ShareWith(*store_, PartitionId{1}, newest_));
    return fork;
  }
  // The first tip is the default branch. Returns the number of objects to remove.
  std::size_t CheckFork(const Ids& tips) {
    const auto fork = NewFork();
    const ForkStart start{.default_branch = tips.front(), .tips = tips};
    const auto count_walk = [this](std::string_view) { ++whole_walks_; };
    const std::string names =
        fork->PlanDrop({.references = tips, .on_step = count_walk, .fork = start}).value()->names();
    EXPECT_EQ(names, fork->PlanDrop({.references = tips}).value()->names());
    const auto check = [&](std::string_view removal) {
      return fork->CheckConnectivity(
          {.references = tips, .removal = {.objects = std::string(removal)}, .fork = start});
    };
    EXPECT_TRUE(check(names));
    EXPECT_EQ(check(root_.raw()).error().code(), Code::kConflict);
    EXPECT_EQ(check(tips.back().raw()).error().code(), Code::kConflict);
    EXPECT_TRUE(check(names)) << "it is remembered for the next fork";
    return names.size() / git::RawSize(GetParam());
  }

  const std::shared_ptr<ObjectCache> cache_ = std::make_shared<ObjectCache>(1 << 20);
  const git::ObjectId root_ = Push({});
  int forks_ = 0;
  int whole_walks_ = 0;
};

TEST_P(ForkPlanTest, OnlyARewoundDefaultBranchCostsTheWholeHistoryAgain) {
  const git::ObjectId main = Push({root_});
  const git::ObjectId hidden = Push({main});
  const git::ObjectId topic = Push({root_});
  EXPECT_EQ(CheckFork({main, topic}), 3);
  EXPECT_EQ(CheckFork({main}), 6) << "an earlier fork had the topic";
  const git::ObjectId merged = Push({main, hidden});
  EXPECT_EQ(CheckFork({merged, topic}), 0);
  ASSERT_TRUE(store_->Repack({.durable = newest_, .tips = {merged}, .everything = true}));
  EXPECT_EQ(CheckFork({merged}), 3);
  EXPECT_EQ(whole_walks_, 1);
  EXPECT_EQ(CheckFork({topic}), 9);
  EXPECT_EQ(whole_walks_, 2);
}

TEST_P(ForkPlanTest, ADisputeDiscardsWhatIsRemembered) {
  CheckFork({root_});
  ASSERT_TRUE(NewFork()->DiscardIndexes(Error(Code::kCorruption, "disputed")));
  CheckFork({root_});
  EXPECT_EQ(whole_walks_, 2);
}

TEST_P(ForkPlanTest, LayersHaveExactlyWhatRandomTipsReach) {
  using internal::ReachLayers;
  std::map<git::ObjectId, Ids> parents = {{root_, {}}};
  const auto walk = [&](Ids next,
                        const ReachLayers::IsKnown& is_known) -> Result<internal::NameSet> {
    std::set<git::ObjectId> found;
    while (!next.empty()) {
      const git::ObjectId id = next.back();
      next.pop_back();
      if ((!is_known || !is_known(id)) && found.insert(id).second) {
        next.insert(next.end(), parents[id].begin(), parents[id].end());
      }
    }
    return internal::SortedNamesOf(GetParam(), {found.begin(), found.end()});
  };
  Prng prng(5);
  ReachLayers layers;
  Ids all = {root_};
  Ids tips(5, root_);  // The last one is a push to the fork.
  for (int step = 0; step < 600; ++step) {
    const git::ObjectId any = all[prng.Below(all.size())];
    git::ObjectId& tip = tips[prng.Below(tips.size())];
    if (step % 200 > 100 && prng.OneIn(5)) {
      tip = any;
    } else {
      all.push_back(Small("step " + std::to_string(step)).commit);
      parents[all.back()] = prng.OneIn(4) ? Ids{tip, any} : Ids{tip};
      tip = all.back();
    }
    const ForkStart start{.default_branch = prng.OneIn(9) ? any : tips[0],
                          .tips = {tips.begin(), tips.end() - 1}};
    ASSERT_TRUE(layers.Update({tips.begin(), tips.end()}, start, walk));
    const internal::NameSet reached = walk(tips, nullptr).value();
    for (const git::ObjectId& id : all) {
      ASSERT_EQ(layers.Contains(id.raw()), reached.Contains(id)) << step;
    }
    layers.KeepOnlyStart();
  }
}

INSTANTIATE_TEST_SUITE_P(Formats, ForkPlanTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects
