#include "archive/restore/tightened_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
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

TEST(TightenedRulesTest, ALaterDenialCountsAndARemovedOneStays) {
  const Variables denials = {{"receive.denynonfastforwards", {"true"}},
                             {"receive.denydeletes", {"false", "yes"}}};

  const TightenedRules found = FindTightenedRules({{"receive.denydeletes", {"false"}}}, denials);

  EXPECT_EQ(found.changes, denials);
  EXPECT_THAT(found.rights,
              ElementsAre("the right to force-push branches", "the right to delete branches"));
  EXPECT_THAT(FindTightenedRules(denials, {}).changes, IsEmpty());
  EXPECT_THAT(FindTightenedRules(denials, denials).rights, IsEmpty());
}

// Each state allows more than those before it.
void ExpectStricterStateWins(const std::vector<Variables>& states, const std::string& right) {
  for (std::size_t moment = 0; moment < states.size(); ++moment) {
    for (std::size_t later = 0; later < states.size(); ++later) {
      SCOPED_TRACE(testing::Message() << "from " << moment << " to " << later);
      TightenedRules found = FindTightenedRules(states[moment], states[later]);
      found.changes.insert(states[moment].begin(), states[moment].end());
      std::erase_if(found.changes, [](const auto& variable) { return variable.second.empty(); });
      EXPECT_EQ(found.changes, states[std::min(moment, later)]);
      EXPECT_EQ(found.rights, std::vector<std::string>(later < moment ? 1 : 0, right));
    }
  }
}

TEST(TightenedRulesTest, TheDefaultBranchKeepsTheStricterDenial) {
  const std::string name = "receive.denydeletecurrent";

  ExpectStricterStateWins({Variables{{name, {"refuse"}}}, Variables(), Variables{{name, {"warn"}}}},
                          "the right to delete the default branch");
  EXPECT_THAT(FindTightenedRules({{name, {"ignore"}}}, {{name, {"warn"}}}).rights, IsEmpty());
}

TEST(TightenedRulesTest, FetchesByIdKeepTheStricterLimit) {
  ExpectStricterStateWins({Variables{{"uploadpack.allowanysha1inwant", {"false"}}},
                           Variables{{"uploadpack.allowreachablesha1inwant", {"false"}}},
                           Variables{{"uploadpack.allowanysha1inwant", {"false"}},
                                     {"uploadpack.allowreachablesha1inwant", {"true"}}},
                           Variables()},
                          "the right to fetch objects by id");
}

TEST(TightenedRulesTest, ARemovedSignerStaysRemoved) {
  const Variables moment = {{"pushrule.signed", {"verified"}},
                            {"pushrule.signers", {"ann", "bob"}}};
  const Variables later = {{"pushrule.signed", {"verified"}}, {"pushrule.signers", {"bob", "eve"}}};

  const TightenedRules found = FindTightenedRules(moment, later);
  EXPECT_EQ(found.changes, (Variables{{"pushrule.signers", {"bob"}}}));
  EXPECT_THAT(found.rights, ElementsAre("the right of ann to sign commits"));
  EXPECT_THAT(FindTightenedRules(moment, {}).changes, IsEmpty());
}

TEST(TightenedRulesTest, RulesForCommitsAndLimitsAreNotRights) {
  const Variables later = {{"pushrule.signed", {"true"}},
                           {"receive.fsckobjects", {"true"}},
                           {"receive.maxinputsize", {"1"}}};

  EXPECT_THAT(FindTightenedRules({}, later).changes, IsEmpty());
}

}  // namespace
}  // namespace quorate::archive
