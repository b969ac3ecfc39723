#include "query/history/ancestry.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "query/testing/random_history.h"

namespace quorate::query {
namespace {

TEST(AncestryTest, FindsTheMergeBasesOfGit) {
  ForEachHistory([](RandomHistory& history) {
    for (int round = 0; round < 20; ++round) {
      Strings arguments = {"merge-base", "--all", history.AnyBranch()};
      const ObjectId one = history.test().Branch(arguments.back());
      std::vector<ObjectId> others;
      for (int left = round % 4 == 0 ? 2 : 1; left > 0; --left) {
        others.push_back(history.test().Branch(arguments.emplace_back(history.AnyBranch())));
      }
      const std::vector<ObjectId> bases = FindMergeBases(history.repo(), one, others).value();
      Strings found(bases.size());
      std::ranges::transform(bases, found.begin(), &ObjectId::ToHex);
      ASSERT_EQ(found, history.Git(arguments)) << ::testing::PrintToString(arguments);
    }
  });
}

TEST(AncestryTest, AncestorsAreTheCommitsThatGitReaches) {
  ForEachHistory([](RandomHistory& history) {
    for (int round = 0; round < 4; ++round) {
      const std::string name = history.AnyBranch();
      const ObjectId tip = history.test().Branch(name);
      const Strings reached = history.Git({"rev-list", name});
      Reachability ancestors(history.repo(), tip);
      for (std::size_t number = 0; number < RandomHistory::kCommits; ++number) {
        const ObjectId other = history.test().Branch("c" + std::to_string(number));
        const bool expected = std::ranges::count(reached, other.ToHex()) > 0;
        SCOPED_TRACE("c" + std::to_string(number) + " and " + name);
        ASSERT_EQ(IsAncestor(history.repo(), other, tip).value(), expected);
        ASSERT_EQ(ancestors.IsAncestor(other).value(), expected);
        ASSERT_EQ(Reachability(history.repo(), other).IsDescendant(tip).value(), expected);
      }
    }
  });
}

}  // namespace
}  // namespace quorate::query
