#include "query/history/revision.h"

#include <gtest/gtest.h>

#include "query/history/revision_set.h"
#include "query/testing/random_history.h"

namespace quorate::query {
namespace {

std::string ChooseRevision(RandomHistory& history) {
  const std::string branch = history.AnyBranch();
  const std::string hex = history.test().Branch(branch).ToHex();
  std::string revision = history.AnyOf(
      {branch, "heads/" + branch, "refs/heads/" + branch, hex, hex.substr(0, 3), hex.substr(0, 7),
       "v1.0-3-g" + hex.substr(0, 8), history.test().TreeOf(branch).ToHex().substr(0, 9), "HEAD",
       "@", "v1.2", "v1.3", "tags/v1.4", "both", "origin", "merge-requests/1/head", "topic",
       "none"});
  for (std::size_t left = history.Below(3); left > 0; --left) {
    revision += history.AnyOf({"^", "^0", "^2", "^3", "~", "~0", "~3", "~99", "^{}", "^{commit}",
                               "^{tree}", "^{tag}", "^{blob}", "^{object}", "^{none}", "^x", "^{"});
  }
  return history.Below(3) > 0 ? revision
                              : revision + history.AnyOf({":", ":a", ":a/", ":b", ":dir", ":dir/",
                                                          ":dir/x", ":dir/x/y", ":none"});
}

// The answers are those of `git cat-file --batch-check`.
void CompareRevisions(TestRepo& test, const Strings& revisions) {
  std::string input;
  for (const std::string& revision : revisions) {
    input += revision + "\n";
  }
  const Strings expected = LinesIn(test.git().Output(
      {"-c", "core.warnAmbiguousRefs=false", "cat-file", "--batch-check"}, input));
  ASSERT_EQ(expected.size(), revisions.size());
  for (std::size_t i = 0; i < revisions.size(); ++i) {
    const std::optional<ObjectId> id = Resolve(test.repo(), revisions[i]).value();
    const bool exists = !expected[i].ends_with(" missing") && !expected[i].ends_with(" submodule");
    EXPECT_EQ(id ? id->ToHex() : "", exists ? expected[i].substr(0, expected[i].find(' ')) : "")
        << revisions[i];
  }
}

TEST(RevisionTest, ResolvesNamesLikeGit) {
  ForEachHistory([](RandomHistory& history) {
    Strings revisions = {"main^{/commit 3}", "main^{/commit 3}~1^{tree}", "main^{/no: such}"};
    while (revisions.size() < 200) {
      revisions.push_back(ChooseRevision(history));
    }
    CompareRevisions(history.test(), revisions);
  });
}

TEST(RevisionTest, AnInheritedCommitIsUnknownWheneverItIsRemoved) {
  const std::string stream = CommitOfFiles({{"a", "public"}}) +
                             "commit refs/heads/hidden\ncommitter C <c@example.com> 2 +0000\ndata "
                             "0\nfrom refs/heads/main\n";
  for (const std::size_t digits : {40U, 8U}) {
    for (int lookups = 1; lookups < 6; ++lookups) {
      TestRepo test(stream);
      const std::string name = test.Branch("hidden").ToHex().substr(0, digits);
      test.Inherit("hidden", lookups);
      const Result<std::optional<ObjectId>> found = Resolve(test.repo(), name);
      EXPECT_TRUE(found && !*found) << name << " after " << lookups << " lookups";
    }
  }
}

TEST(RevisionTest, AnAbbreviationOfTwoObjectsNamesNothing) {
  // The ids of both blobs begin with 6bb2f.
  TestRepo test(CommitOfFiles({{"a", "195\n"}, {"b", "389\n"}}));
  EXPECT_FALSE(Resolve(test.repo(), "6bb2f").value());
  EXPECT_EQ(Resolve(test.repo(), "6bb2f9").value(), Resolve(test.repo(), "main:a").value().value());
}

TEST(RevisionTest, AnUnknownNameIsARefusal) {
  TestRepo test(CommitOfFiles({{"a", ""}}));
  EXPECT_TRUE(IsUnknownRevision(Require(test.repo(), "main:a", ObjectType::kCommit).error()));
  for (const char* const argument : {"none", "main..none", "^none", "--output=a"}) {
    EXPECT_TRUE(IsRefusal(ParseRevisions(test.repo(), {argument}).error())) << argument;
  }
}

TEST(RevisionTest, SearchesMessagesLikeGitWithoutIt) {
  ForEachHistory([](RandomHistory& history) {
    Strings revisions = {"v1.2^{/commit}", "main^{tree}^{/commit}"};
    for (const char* const pattern :
         {"", "^commit (1|2)[0-9]", "1{2}", "!-3", "!!", "!commit", "(", "COMMIT", "5$", "5.$"}) {
      revisions.push_back(history.AnyBranch() + "^{/" + pattern + "}");
    }
    CompareRevisions(history.test(), revisions);
    EXPECT_EQ(history.test().processes(), 0);
  });
}

}  // namespace
}  // namespace quorate::query
