#include "query/history/walk.h"

#include <gtest/gtest.h>

#include "query/history/git_log.h"
#include "query/testing/random_history.h"

namespace quorate::query {
namespace {

// Adds the same choices to both.
void ChooseWalk(RandomHistory& history, WalkOptions& options, Strings& arguments) {
  const auto sometimes = [&](std::size_t one_in, const std::string& argument) {
    const bool chosen = history.Below(one_in) == 0;
    arguments.insert(arguments.end(), chosen ? 1 : 0, argument);
    return chosen;
  };
  if (sometimes(3, "--topo-order")) {
    options.order = WalkOptions::Order::kTopological;
  } else if (sometimes(3, "--date-order")) {
    options.order = WalkOptions::Order::kDate;
  }
  options.first_parent = sometimes(4, "--first-parent");
  options.reverse = sometimes(5, "--reverse");
  options.skip = sometimes(6, "--skip=2") ? 2 : 0;
  if (sometimes(5, "--max-count=5")) {
    options.count_max = 5;
  }
  if (sometimes(6, "--no-merges")) {
    options.parents_max = 1;
  }
  if (const std::int64_t date = history.AnyDate();
      sometimes(6, "--max-age=" + std::to_string(date))) {
    options.since = date;
  }
  if (const std::int64_t date = history.AnyDate();
      sometimes(6, "--min-age=" + std::to_string(date))) {
    options.until = date;
  }
}

Strings ChooseRevisions(RandomHistory& history) {
  const std::string a = history.AnyBranch();
  const std::string b = history.AnyBranch();
  const std::vector<Strings> choices = {{"main"},
                                        {"main"},
                                        {a, b},
                                        {a + "..main"},
                                        {a + ".." + b},
                                        {a + "..." + b},
                                        {"main", "v1.2", "--not", a, b},
                                        {"--branches", "^" + a},
                                        {"--tags"},
                                        {"--all"},
                                        {a + "^!"},
                                        {a + "^@"}};
  return choices[history.Below(choices.size())];
}

Strings WalkedIds(Repo& repo, const Strings& revisions, const WalkOptions& options,
                  bool with_sides = false) {
  Strings ids;
  WalkCommits(repo, ParseRevisions(repo, revisions).value(), options, [&](const Walked& walked) {
    ids.push_back((!with_sides ? "" : walked.left ? "<" : ">") + walked.id.ToHex());
    return Ok();
  }).value();
  return ids;
}

void CompareWalks(RandomHistory& history, bool with_paths) {
  for (int round = 0; round < 40; ++round) {
    WalkOptions options;
    Strings arguments = {"rev-list", "--left-right"};
    ChooseWalk(history, options, arguments);
    const Strings revisions = ChooseRevisions(history);
    arguments.insert(arguments.end(), revisions.begin(), revisions.end());
    for (std::size_t left = with_paths ? 1 + history.Below(2) : 0; left > 0; --left) {
      options.paths.patterns.push_back(history.AnyPathspec());
    }
    arguments = options.paths.Around(arguments);
    ASSERT_EQ(WalkedIds(history.repo(), revisions, options, /*with_sides=*/true),
              history.Git(arguments))
        << ::testing::PrintToString(arguments);
  }
  EXPECT_EQ(history.test().processes(), 0);
}

TEST(WalkTest, ListsCommitsInTheOrderOfGit) {
  ForEachHistory([](RandomHistory& history) { CompareWalks(history, /*with_paths=*/false); });
}

TEST(WalkTest, SimplifiesTheHistoryOfPathsLikeGit) {
  ForEachHistory([](RandomHistory& history) { CompareWalks(history, /*with_paths=*/true); });
}

TEST(WalkTest, SimplifiesTheHistoryOfPathsLikeGitWithFilters) {
  ForEachHistory([](RandomHistory& history) {
    history.test().WriteGraph("--all", {"--split", "--changed-paths"});
    history.Git({"config", "core.commitGraph", "false"});  // Git would sort by other rules.
    CompareWalks(history, /*with_paths=*/true);
  });
}

// The walk of a process is the model. Each item is a commit and the name that the file has there.
void CompareFollowedFiles(RandomHistory& history) {
  for (int round = 0; round < 20; ++round) {
    WalkOptions options{.follows_renames = true, .with_path = true};
    Strings arguments;
    if (round % 2 == 1) {
      ChooseWalk(history, options, arguments);
      options.reverse = false;
    }
    options.paths.patterns = {history.AnyPathspec()};
    const Strings revisions = ChooseRevisions(history);
    const RevisionSet set = ParseRevisions(history.repo(), revisions).value();
    const auto list = [&](auto walk) {
      Strings items;
      walk(history.repo(), set, options, [&items](const Walked& walked) {
        items.push_back(walked.id.ToHex() + " " + walked.path);
        return Ok();
      }).value();
      return items;
    };
    ASSERT_EQ(list(WalkCommits), set.tips.empty() ? Strings() : list(AskGitForLog))
        << options.paths.patterns.front() << ::testing::PrintToString(arguments)
        << ::testing::PrintToString(revisions);
  }
}

TEST(WalkTest, FollowsRenamesLikeGit) {
  ForEachHistory([](RandomHistory& history) {
    if (history.Below(2) == 0) {
      history.test().WriteGraph("--all", {"--split", "--changed-paths"});
    }
    CompareFollowedFiles(history);
  });
}

TEST(WalkTest, InASymmetricRangeAParentBelowTheMergeBaseDoesNotHideAMerge) {
  RandomHistory history(17);
  const Strings found =
      WalkedIds(history.repo(), {"c35...c28"}, {.paths = {.patterns = {"dir/x"}}});
  EXPECT_EQ(found.size(), 2U);
  EXPECT_EQ(found, history.Git({"rev-list", "c35...c28", "--", "dir/x"}));
}

TEST(WalkTest, ListsOnlyTheTips) {
  RandomHistory history(2);
  EXPECT_EQ(WalkedIds(history.repo(), {"--tags"}, {.only_tips = true}),
            history.Git({"rev-list", "--no-walk", "--tags"}));
}

TEST(WalkTest, AsksGitForWildcardsAndMessages) {
  RandomHistory history(1);
  EXPECT_EQ(WalkedIds(history.repo(), {"c3..main"}, {.paths = {.patterns = {"dir/*"}}}),
            history.Git({"rev-list", "c3..main", "--", "dir/*"}));
  EXPECT_EQ(WalkedIds(history.repo(), {"main"}, {.messages = {"commit .[1-5]"}}),
            history.Git({"rev-list", "--grep=commit .[1-5]", "main"}));
  EXPECT_EQ(history.test().processes(), 2);
}

TEST(WalkTest, EndsWithTheErrorOfItsVisitor) {
  RandomHistory history(1);
  int visits = 0;
  const Status walked =
      WalkCommits(history.repo(), ParseRevisions(history.repo(), {"--all"}).value(), {},
                  [&visits](const Walked&) -> Status {
                    visits += 1;
                    return Error(Code::kUnavailable, "the client has left");
                  });
  EXPECT_EQ(walked.error().code(), Code::kUnavailable);
  EXPECT_EQ(visits, 1);
}

}  // namespace
}  // namespace quorate::query
