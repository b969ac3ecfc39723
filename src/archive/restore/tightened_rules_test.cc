#include "archive/restore/tightened_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "git/rules/hidden_refs.h"

namespace quorate::archive {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

git::HiddenRefs HiddenFromFetches(Variables variables) {
  git::HiddenRefs hidden;
  for (const char* name : {"transfer.hiderefs", "uploadpack.hiderefs"}) {
    for (const std::string& value : variables[name]) {
      hidden.Add(value);
    }
  }
  return hidden;
}

TEST(TightenedRulesTest, AReferenceIsHiddenExactlyIfOneOfTheStatesHidesIt) {
  const std::vector<std::string> values = {"refs",     "!refs",    "refs/a/",
                                           "!^refs/a", "refs/a/b", "!refs/a/b"};
  std::vector<Variables> states = {{}};
  for (const std::string& first : values) {
    for (const std::string& second : values) {
      states.push_back({{"transfer.hiderefs", {first}}, {"uploadpack.hiderefs", {second}}});
    }
  }
  for (const Variables& moment : states) {
    for (const Variables& later : states) {
      Variables merged = FindTightenedRules(moment, later).changes;
      merged.insert(moment.begin(), moment.end());
      for (const char* ref : {"refs/x", "refs/a", "refs/a-b", "refs/a/x", "refs/a/b/x"}) {
        ASSERT_EQ(HiddenFromFetches(merged).Hides(ref),
                  HiddenFromFetches(moment).Hides(ref) || HiddenFromFetches(later).Hides(ref));
      }
      ASSERT_THAT(FindTightenedRules(merged, later).rights, IsEmpty());
    }
  }
}

TEST(TightenedRulesTest, AProtectionKeepsTheNamesThatBothStatesHave) {
  const TightenedRules found =
      FindTightenedRules({{"protect.refs/heads/main.push", {"ann", "eve"}},
                          {"protect.refs/heads/main.force", {"eve"}}},
                         {{"protect.refs/heads/main.push", {"ann", "bob"}},
                          {"protect.refs/heads/main.delete", {"writers"}}});

  EXPECT_EQ(found.changes, (Variables{{"protect.refs/heads/main.push", {"ann"}},
                                      {"protect.refs/heads/main.force", {"nobody"}}}));
  EXPECT_THAT(found.rights, ElementsAre("the right of eve to push to refs/heads/main",
                                        "the right of eve to force-push refs/heads/main"));
}

TEST(TightenedRulesTest, ANewProtectionCountsAndARemovedOneStays) {
  const Variables rule = {{"protect.refs/tags/*.force", {"writers"}}};

  EXPECT_EQ(FindTightenedRules({}, rule).changes,
            (Variables{{"protect.refs/tags/*.push", {"writers"}},
                       {"protect.refs/tags/*.force", {"writers"}},
                       {"protect.refs/tags/*.delete", {"nobody"}}}));
  EXPECT_THAT(FindTightenedRules(rule, {}).changes, IsEmpty());
  EXPECT_THAT(FindTightenedRules(rule, rule).changes, IsEmpty());
}

}  // namespace
}  // namespace quorate::archive
