#include "cli/import/plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>

namespace quorate::cli {
namespace {

using ::testing::ElementsAre;
using Import = StoredRepository::Import;

const std::string kMainHead = "ref: refs/heads/main";

StoredRepository StoredWith(Import state, std::map<std::string, StoredRepository::Ref> refs) {
  return {.exists = true,
          .import = state,
          .format = "sha1",
          .head = kMainHead,
          .refs = std::move(refs)};
}

TEST(ImportPlanTest, FollowsTheSourceExceptForWhatWasChangedHere) {
  const RefListing source{.refs = {{"deleted-here", "1"},
                                   {"moved", "2"},
                                   {"moved-here", "2"},
                                   {"new", "1"},
                                   {"same", "1"}},
                          .head = kMainHead,
                          .skipped = {{"broken", {.reason = "broken"}}}};
  const ImportPlan plan =
      PlanImport(source, StoredWith(Import::kFinished, {{"broken", {"1", false}},
                                                        {"deleted-here", {"", true}},
                                                        {"gone", {"1", false}},
                                                        {"gone-on-both", {"", true}},
                                                        {"moved", {"1", false}},
                                                        {"moved-here", {"3", true}},
                                                        {"own", {"1", true}},
                                                        {"same", {"1", true}}}));
  EXPECT_THAT(plan.moves, ElementsAre(RefMove{"moved", "1", "2"}, RefMove{"new", "", "1"},
                                      RefMove{"gone", "1", ""}));
  EXPECT_THAT(plan.refused, ElementsAre("deleted-here", "moved-here"));
  EXPECT_THAT(plan.only_here, ElementsAre("own"));
}

TEST(ImportPlanTest, AHeadThatWasChangedHereStays) {
  StoredRepository stored = StoredWith(Import::kFinished, {});
  stored.head_changed_here = true;
  const ImportPlan plan = PlanImport({.head = "ref: refs/heads/trunk"}, stored);
  EXPECT_FALSE(plan.moves_head);
  EXPECT_THAT(plan.refused, ElementsAre("HEAD"));
}

TEST(ImportPlanTest, ADanglingHeadGetsABranchAndKeepsIt) {
  const RefListing source{.refs = {{"refs/heads/a", "1"}, {"refs/heads/master", "1"}},
                          .head = kMainHead};
  EXPECT_EQ(PlanImport(source, {}).head, "ref: refs/heads/master");
  StoredRepository stored = StoredWith(Import::kFinished, {{"refs/heads/main", {"1", false}}});
  EXPECT_EQ(PlanImport(source, stored).head, "ref: refs/heads/master");
  stored.head = "ref: refs/heads/a";
  EXPECT_FALSE(PlanImport(source, stored).moves_head);
  stored.head = "ref: refs/heads/own";
  stored.head_changed_here = true;
  EXPECT_THAT(PlanImport(source, stored).refused, ElementsAre());
}

TEST(ImportPlanTest, BranchesAndTagsAreSentBeforeOtherReferences) {
  const std::vector<RefMove> sorted = {{"refs/z/gone", "1", ""},
                                       {"refs/heads/main", "", "1"},
                                       {"refs/heads/a", "", "1"},
                                       {"refs/tags/v1", "", "1"},
                                       {"refs/pull/1/head", "", "1"}};
  std::vector<RefMove> moves(sorted.rbegin(), sorted.rend());
  SortForSending(moves, kMainHead);
  EXPECT_EQ(moves, sorted);
}

TEST(ImportPlanTest, TheCarrierOfADetachedHeadGoesOnceHeadHasMoved) {
  const std::string carrier(kHeadCarrier);
  StoredRepository stored = StoredWith(Import::kUnfinished, {});
  EXPECT_THAT(PlanImport({.head = "1"}, stored).moves, ElementsAre(RefMove{carrier, "", "1"}));
  stored.refs[carrier].id = "1";
  EXPECT_THAT(PlanImport({.head = "1"}, stored).moves, ElementsAre());
  stored.head = "1";
  EXPECT_THAT(PlanImport({.head = "1"}, stored).moves, ElementsAre(RefMove{carrier, "1", ""}));
}

TEST(ImportPlanTest, OnlyUpdatesAndUnfinishedImportsMoveReferences) {
  const auto allows = [](Import state, const RefIds& refs, bool update) {
    const RefListing source{.refs = refs, .head = kMainHead};
    const StoredRepository stored = StoredWith(state, {{"a", {"1", state == Import::kNone}}});
    return CheckPlan(PlanImport(source, stored), source, stored, update).has_value();
  };
  EXPECT_TRUE(allows(Import::kFinished, {{"a", "1"}, {"b", "1"}}, false));
  EXPECT_FALSE(allows(Import::kFinished, {{"a", "2"}}, false));
  EXPECT_TRUE(allows(Import::kFinished, {{"a", "2"}}, true));
  EXPECT_FALSE(allows(Import::kFinished, {}, true));
  EXPECT_TRUE(allows(Import::kUnfinished, {{"a", "2"}}, false));
  EXPECT_FALSE(allows(Import::kNone, {{"b", "1"}}, true));
}

}  // namespace

}  // namespace quorate::cli
