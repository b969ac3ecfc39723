#include "query/history/ref_list.h"

#include <gtest/gtest.h>

#include "query/testing/random_history.h"

namespace quorate::query {
namespace {

Result<Strings> ListedNames(Repo& repo, const RefQuery& query) {
  Strings names;
  QUORATE_TRY(ListRefs(repo, query, [&names](const Ref& ref) {
    names.push_back(ref.name);
    return Ok();
  }));
  return names;
}

RefQuery ChooseRefQuery(RandomHistory& history, Strings& arguments) {
  std::string sort = history.AnyOf({"", "-"});
  sort += history.AnyOf({"refname", "refname", "version:refname", "objectname", "creatordate",
                         "authordate", "committerdate", "taggerdate"});
  arguments.push_back("--sort=" + sort);
  RefQuery query{.ignore_case = history.Below(5) == 0, .order = RefOrder::Parse(sort).value()};
  arguments.emplace_back(query.ignore_case ? "--ignore-case" : "--no-ignore-case");
  const auto sometimes = [&](const std::string& flag) -> std::optional<ObjectId> {
    if (history.Below(5) != 0) {
      return std::nullopt;
    }
    arguments.push_back(flag);
    return history.test().Branch(arguments.emplace_back(history.AnyBranch()));
  };
  query.contains = sometimes("--contains");
  query.merged_into = sometimes("--merged");
  if (const std::optional<ObjectId> id = sometimes("--points-at")) {
    query.points_at = {*id};
  }
  for (std::size_t left = history.Below(3); left > 0; --left) {
    query.patterns.push_back(arguments.emplace_back(history.AnyOf(
        {"refs/heads", "refs/tags/", "refs/heads/c1", "refs/heads/c1*", "refs/*/both", "refs/*",
         "refs/**/head", "refs/heads/topic/*", "refs/tags/v1.[2-5]", "refs/hea", "*/tags/v*"})));
  }
  return query;
}

TEST(RefListTest, SelectsAndSortsLikeGit) {
  ForEachHistory([](RandomHistory& history) {
    for (int round = 0; round < 20; ++round) {
      Strings arguments = {"for-each-ref", "--format=%(refname)"};
      const RefQuery query = ChooseRefQuery(history, arguments);
      ASSERT_EQ(ListedNames(history.repo(), query).value(), history.Git(arguments))
          << ::testing::PrintToString(arguments);
    }
  });
}

TEST(RefListTest, ContinuesAfterAListedReference) {
  RandomHistory history(1);
  for (const char* const sort : {"refname", "-creatordate"}) {
    RefQuery query{.patterns = {"refs/tags", "refs/heads/c1*"},
                   .excluded = {"refs/tags/both"},
                   .order = RefOrder::Parse(sort).value()};
    for (Strings rest = ListedNames(history.repo(), query).value(); !rest.empty();) {
      query.after = rest.front();
      rest.erase(rest.begin());
      ASSERT_EQ(ListedNames(history.repo(), query).value(), rest);
    }
    query.after = "refs/tags/both";
    EXPECT_TRUE(IsUnknownRevision(ListedNames(history.repo(), query).error()));
  }
}

}  // namespace
}  // namespace quorate::query
