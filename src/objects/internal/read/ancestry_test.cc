#include "objects/internal/read/ancestry.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/testing/prng.h"
#include "git/testing/pack_builder.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects {
namespace {

constexpr git::ObjectFormat kSha1 = git::ObjectFormat::kSha1;

// Commits without trees, in memory.
class History {
 public:
  git::ObjectId Commit(const std::vector<git::ObjectId>& parents, std::int64_t date) {
    const std::string identity = "A <a@b> " + std::to_string(date) + " +0000";
    const std::string content = git::CommitContent({.tree = git::ObjectId::Zero(kSha1),
                                                    .parents = parents,
                                                    .message = std::to_string(commits_.size()),
                                                    .identity = identity});
    const git::ObjectId id = git::IdOf(kSha1, git::ObjectType::kCommit, content);
    commits_.emplace(id, git::Object{git::ObjectType::kCommit, content});
    parents_[id] = parents;
    return id;
  }

  Result<bool> IsAncestor(const git::ObjectId& ancestor, const git::ObjectId& descendant,
                          std::uint32_t commits_max = 1000) const {
    const internal::FindCommit find =
        [this](const git::ObjectId& id) -> Result<std::optional<git::Object>> {
      const auto found = commits_.find(id);
      return found == commits_.end() ? std::optional<git::Object>() : std::optional(found->second);
    };
    return internal::IsAncestorNearby(ancestor, descendant, find, commits_max);
  }

  // The slow, obvious answer.
  bool Reaches(const git::ObjectId& from, const git::ObjectId& to) const {
    std::vector<git::ObjectId> open = {from};
    std::set<git::ObjectId> seen;
    while (!open.empty()) {
      const git::ObjectId next = open.back();
      open.pop_back();
      if (next == to) {
        return true;
      }
      if (seen.insert(next).second) {
        const std::vector<git::ObjectId>& parents = parents_.at(next);
        open.insert(open.end(), parents.begin(), parents.end());
      }
    }
    return false;
  }

 private:
  std::map<git::ObjectId, git::Object> commits_;
  std::map<git::ObjectId, std::vector<git::ObjectId>> parents_;
};

TEST(AncestryTest, TheNextCommitIsFoundWithoutReadingTheHistory) {
  History history;
  std::vector<git::ObjectId> line = {history.Commit({}, 1)};
  for (int i = 2; i <= 100; ++i) {
    line.push_back(history.Commit({line.back()}, i));
  }
  EXPECT_TRUE(history.IsAncestor(line[98], line[99], 2).value());
  EXPECT_FALSE(history.IsAncestor(line[99], line[98], 3).value());
  EXPECT_TRUE(history.IsAncestor(line[50], line[50], 1).value());
  EXPECT_EQ(history.IsAncestor(line[0], line[99], 50).error().code(), Code::kResourceExhausted);
  EXPECT_EQ(history.IsAncestor(git::ObjectId::Zero(kSha1), line[99]).error().code(),
            Code::kNotFound);
}

TEST(AncestryTest, AParentHeaderAfterTheCommitterNamesNoParent) {
  const std::string root = git::CommitContent({.tree = git::ObjectId::Zero(kSha1), .parents = {}});
  const git::ObjectId root_id = git::IdOf(kSha1, git::ObjectType::kCommit, root);
  std::string other = root;
  other.insert(other.find("\n\n"), "\nparent " + root_id.ToHex());
  const git::ObjectId other_id = git::IdOf(kSha1, git::ObjectType::kCommit, other);
  const internal::FindCommit find =
      [&](const git::ObjectId& id) -> Result<std::optional<git::Object>> {
    return std::optional(git::Object{git::ObjectType::kCommit, id == root_id ? root : other});
  };
  const auto find_new = [&](const git::ObjectId& id) { return id == other_id ? &other : nullptr; };

  EXPECT_FALSE(internal::IsAncestorNearby(root_id, other_id, find, 10).value());
  EXPECT_TRUE(internal::LeaveNewCommits(other_id, find_new).value().empty());
}

TEST(AncestryTest, CommitsWithVeryManyParentsEndAShortWalk) {
  History history;
  const git::ObjectId root = history.Commit({}, 1);
  git::ObjectId tip = root;
  for (int i = 2; i <= 5; ++i) {
    tip = history.Commit(std::vector(50'000, tip), i);
  }
  EXPECT_EQ(history.IsAncestor(root, tip).error().code(), Code::kResourceExhausted);
}

// Whatever the dates say.
TEST(AncestryTest, RandomHistoriesAreJudgedAsASearchOfAllOfThemDoes) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    Prng prng(seed);
    History history;
    std::vector<git::ObjectId> commits;
    for (int i = 0; i < 25; ++i) {
      std::vector<git::ObjectId> parents;
      for (std::uint64_t n = commits.empty() ? 0 : prng.Next() % 3; n > 0; --n) {
        parents.push_back(commits[prng.Next() % commits.size()]);
      }
      commits.push_back(history.Commit(parents, static_cast<std::int64_t>(prng.Next() % 30)));
    }
    for (int i = 0; i < 50; ++i) {
      const git::ObjectId& a = commits[prng.Next() % commits.size()];
      const git::ObjectId& b = commits[prng.Next() % commits.size()];
      ASSERT_EQ(history.IsAncestor(a, b).value(), history.Reaches(b, a)) << "seed " << seed;
    }
  }
}

class ReceivedAncestryTest : public ObjectStoreFixture {
 protected:
  // Installs `count` commits upon `tip`, a pack each 90; the last one.
  git::ObjectId Extend(git::ObjectId tip, int count) {
    while (count > 0) {
      git::PackBuilder builder(GetParam());
      const git::ObjectId tree = builder.Tree({});
      for (int i = 0; i < 90 && count > 0; ++i, --count) {
        const std::vector<git::ObjectId> parents =
            tip.IsZero() ? std::vector<git::ObjectId>() : std::vector<git::ObjectId>{tip};
        tip =
            builder.Commit({.tree = tree, .parents = parents, .message = std::to_string(made_++)});
      }
      Install(builder.Finish());
    }
    return tip;
  }

  int made_ = 0;
};

TEST_P(ReceivedAncestryTest, APackIsJudgedWithTheStoreThatItBuildsOn) {
  const git::ObjectId root = Extend(git::ObjectId::Zero(GetParam()), 1);
  const git::ObjectId far = Extend(root, 400);  // Farther than is walked in process.
  const git::ObjectId other = Extend(git::ObjectId::Zero(GetParam()), 1);
  const git::SmallPush push = Small("x", {far});

  const auto pack = Receive(push.pack);

  ASSERT_TRUE(pack) << pack.error().ToString();
  EXPECT_TRUE(receiver_->IsAncestor(far, push.commit).value());
  EXPECT_TRUE(receiver_->IsAncestor(root, push.commit).value());
  EXPECT_TRUE(receiver_->IsAncestor(root, far).value());
  EXPECT_FALSE(receiver_->IsAncestor(other, push.commit).value());
  EXPECT_FALSE(receiver_->IsAncestor(push.commit, far).value());
  EXPECT_EQ(receiver_->IsAncestor(push.tree, push.commit).error().code(), Code::kNotFound);
}

TEST_P(ReceivedAncestryTest, TheStoreAnswersOnlyWhatAShortWalkShows) {
  const git::ObjectId root = Extend(git::ObjectId::Zero(GetParam()), 1);
  const git::ObjectId next = Extend(root, 1);
  const git::ObjectId far = Extend(next, 300);

  EXPECT_EQ(store_->IsAncestorNearby(root, next), std::optional(true));
  EXPECT_EQ(store_->IsAncestorNearby(root, far), std::nullopt);
  EXPECT_EQ(store_->IsAncestorNearby(git::ObjectId::Zero(GetParam()), next), std::nullopt);
}

INSTANTIATE_TEST_SUITE_P(Formats, ReceivedAncestryTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects
