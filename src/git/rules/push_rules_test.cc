#include "git/rules/push_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "git/testing/no_children.h"
#include "git/testing/object_map.h"

namespace quorate::git {
namespace {

using ::testing::HasSubstr;

// Commits with one file each, in memory.
class PushRulesTest : public ::testing::Test {
 protected:
  ObjectId Commit(const std::string& message, const std::vector<ObjectId>& parents,
                  const std::string& file = "a", const std::string& text = "x") {
    return objects_.Commit({.tree = objects_.Tree({{"100644", file, objects_.Blob(text)}}),
                            .parents = parents,
                            .message = message + "\n",
                            .identity = "A <a@example.org> 1 +0000"});
  }
  void Set(const std::string& name, const std::string& value) {
    entries_.push_back({.name = name, .values = {value}});
    rules_ = ParsePushRules(entries_);
  }
  PushRuleValidator Validate(const DiffBudget& budget = kFileRulesBudget) {
    const auto new_size = [this](const ObjectId& id) -> Result<std::optional<std::uint64_t>> {
      return old_.contains(id) ? std::nullopt
                               : std::optional<std::uint64_t>(objects_.all().at(id).content.size());
    };
    return PushRuleValidator(
        rules_,
        {.find = [this](const ObjectId& id) { return objects_.Find(id); }, .new_size = new_size},
        children_, budget);
  }
  // Returns "" if the commit is allowed.
  std::string Refusal(const ObjectId& commit, const DiffBudget& budget = kFileRulesBudget) {
    PushRuleValidator validator = Validate(budget);
    const bool allowed = validator.Allows(commit).value();
    EXPECT_EQ(allowed, validator.lines().empty());
    return validator.lines();
  }

  NoChildren children_;
  ObjectMap objects_;
  std::set<ObjectId> old_;
  std::vector<ConfigEntry> entries_;
  PushRules rules_;
};

TEST_F(PushRulesTest, EveryNewCommitIsJudgedAndNoOldOne) {
  Set("pushrule.message", "^TOOL-[0-9]+: ");
  const ObjectId old = Commit("anything", {});
  old_.insert(old);
  const ObjectId bad = Commit("no number", {old});
  const ObjectId good = Commit("TOOL-1: good", {old});

  PushRuleValidator validator = Validate();
  EXPECT_TRUE(validator.Allows(good).value());
  EXPECT_EQ(validator.lines(), "");
  EXPECT_FALSE(validator.Allows(Commit("TOOL-2: after it", {good, bad})).value());
  EXPECT_NE(validator.lines().find("(no number): the message does not match '^TOOL-"),
            std::string::npos);
}

// Each fault is told once, and still counts for whatever else leads to it.
TEST_F(PushRulesTest, AnotherReferenceToABadCommitIsRefusedToo) {
  Set("pushrule.message", "^ok");
  const ObjectId bad = Commit("bad", {});
  PushRuleValidator validator = Validate();

  EXPECT_FALSE(validator.Allows(bad).value());
  const std::string lines = validator.lines();
  EXPECT_FALSE(validator.Allows(bad).value());
  EXPECT_FALSE(validator.Allows(Commit("ok", {bad})).value());
  EXPECT_EQ(validator.lines(), lines);
}

TEST_F(PushRulesTest, AFileIsJudgedWhereItComesIn) {
  Set("pushrule.forbiddenfile", R"(\.pem$)");
  Set("pushrule.maxfilesize", "10");
  const ObjectId old = Commit("old", {}, "key.pem");
  old_.insert(old);
  PushRuleValidator validator = Validate();

  EXPECT_TRUE(validator.Allows(Commit("the file was there", {old}, "key.pem")).value());
  EXPECT_FALSE(validator.Allows(Commit("renamed", {old}, "new.pem")).value());
  EXPECT_FALSE(validator.Allows(Commit("large", {old}, "a", "eleven byte")).value());
  EXPECT_NE(validator.lines().find("a has 11 bytes, and 10 are allowed"), std::string::npos);
  const ObjectId side = Commit("side", {}, "b");
  EXPECT_TRUE(validator.Allows(Commit("a merge brings nothing", {side, old}, "key.pem")).value());
}

TEST_F(PushRulesTest, APathIsChangedByWhatDiffersFromAllParents) {
  const auto allows = [this](const ObjectId& commit) {
    PushRuleValidator validator = Validate();
    validator.CheckFilesWith({.fault_of_change = [](std::string_view path) -> Result<std::string> {
      return std::string(path == "locked" ? "is locked" : "");
    }});
    const bool allowed = validator.Allows(commit).value();
    EXPECT_THAT(validator.lines(), HasSubstr(allowed ? "" : "): locked is locked\n"));
    return allowed;
  };
  const ObjectId base = Commit("base", {}, "locked");
  const ObjectId owners = Commit("by the owner", {base}, "locked", "new");
  old_ = {base, owners};

  EXPECT_TRUE(allows(Commit("the same", {base}, "locked")));
  EXPECT_FALSE(allows(Commit("added", {}, "locked")));
  EXPECT_FALSE(allows(Commit("removed", {base}, "other")));
  EXPECT_FALSE(allows(Commit("and back", {Commit("changed", {base}, "locked", "y")}, "locked")));
  EXPECT_TRUE(allows(Commit("merged", {base, owners}, "locked", "new")));
  EXPECT_FALSE(allows(Commit("changed in a merge", {base, owners}, "locked", "third")));
  EXPECT_FALSE(allows(Commit("removed in a merge", {base, owners}, "other")));
}

TEST_F(PushRulesTest, TheAuthorThatGitLogShowsIsJudgedToo) {
  Set("pushrule.email", "@example[.]org$");
  const ObjectId commit =
      objects_.Commit({.tree = objects_.Tree({}),
                       .parents = {},
                       .message = "two authors\n",
                       .identity = "A <a@example.org> 1 +0000\nauthor B <b@example.com> 1 +0000"});

  EXPECT_THAT(Refusal(commit), HasSubstr("b@example.com does not match"));
}

TEST_F(PushRulesTest, ALongHistoryNeedsNoStack) {
  Set("pushrule.email", "@example[.]org$");
  ObjectId tip = Commit("0", {});
  for (int i = 1; i < 20'000; ++i) {
    tip = Commit(std::to_string(i), {tip});
  }
  EXPECT_TRUE(Validate().Allows(tip).value());
}

TEST_F(PushRulesTest, DeepFoldersAreRefused) {
  Set("pushrule.maxfilesize", "10");
  const ObjectId tree = objects_.Bury(objects_.Repeat("100644", objects_.Blob("x"), 1), 20'000);
  EXPECT_THAT(Refusal(objects_.Commit({.tree = tree, .parents = {}})),
              HasSubstr("more than 4096 nested folders"));
}

TEST_F(PushRulesTest, ARepeatedFolderIsRefused) {
  Set("pushrule.maxfilesize", "10");
  const ObjectId folder =
      objects_.Repeat("100644", objects_.Blob("x"), 2000, std::string(500, 'f'));
  const ObjectId tree = objects_.Repeat("40000", folder, 1900, std::string(5000, 'd'));
  EXPECT_THAT(Refusal(objects_.Commit({.tree = tree, .parents = {}})),
              HasSubstr("more than 542239621 bytes of paths"));
}

TEST_F(PushRulesTest, AllCommitsOfAPushShareABudgetThatGrowsWithThem) {
  Set("pushrule.maxfilesize", "10");
  DiffBudget budget = kFileRulesBudget;
  budget.files = 200;
  const auto history = [this](std::size_t files) {
    std::vector<ObjectId> parents;
    for (int i = 0; i < 150; ++i) {
      const ObjectId tree = objects_.Repeat("100644", objects_.Blob(std::to_string(i)), files);
      parents = {objects_.Commit({.tree = tree, .parents = parents})};
    }
    return parents.front();
  };
  EXPECT_EQ(Refusal(history(2), budget), "");
  EXPECT_THAT(Refusal(history(102), budget), HasSubstr("the push changes more than 206 files"));
}

TEST_F(PushRulesTest, AHugeCommitIsRefusedButDoesNotStopItsChildrenOnceItIsOld) {
  Set("pushrule.maxfilesize", "10");
  const ObjectId huge = Commit(std::string(kParsedObjectBytesMax, 'x'), {});
  EXPECT_THAT(Refusal(huge), HasSubstr("cannot check it"));
  old_.insert(huge);
  EXPECT_EQ(Refusal(Commit("small", {huge})), "");
}

TEST_F(PushRulesTest, NewBranchesHaveNames) {
  EXPECT_EQ(Validate().RefusalOfBranch("anything"), "");
  Set("pushrule.branch", "^feature/[a-z-]+$");
  EXPECT_EQ(Validate().RefusalOfBranch("feature/x-y"), "");
  EXPECT_EQ(Validate().RefusalOfBranch("Feature/X"), "a new branch must match '^feature/[a-z-]+$'");
}

TEST_F(PushRulesTest, APatternThatFailsAllowsNothing) {
  const ObjectId commit = Commit("aa", {});
  for (const char* rule : {"pushrule.message", "pushrule.email", "pushrule.forbiddenfile"}) {
    entries_.clear();
    Set(rule, "(a)\\1");
    EXPECT_THAT(Refusal(commit), HasSubstr("cannot check it: pattern '(a)\\1': no child")) << rule;
  }
  Set("pushrule.branch", "(a)\\1");
  EXPECT_THAT(Validate().RefusalOfBranch("aa"), HasSubstr("cannot check it"));
}

}  // namespace
}  // namespace quorate::git
