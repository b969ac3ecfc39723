#include "query/browse/pages.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "query/history/last_commits.h"
#include "query/testing/random_history.h"

namespace quorate::query {
namespace {

// Calls `read` with a range and a visitor for each page of three items.
template <class Item, class Read, class Describe>
Strings JoinPages(const Read& read, const Describe& describe) {
  constexpr std::uint64_t kLimit = 3;
  Strings all;
  for (std::uint64_t offset = 0; offset == all.size(); offset += kLimit) {
    const Visit<Item> add = [&](const Item& item) {
      all.push_back(describe(item));
      return all.size() == offset + kLimit ? Enough() : Ok();
    };
    EXPECT_TRUE(UntilEnough(read(ListPageRange{{offset}, kLimit}, add)));
  }
  return all;
}

TEST(PagesTest, CommitsAreThoseOfGit) {
  ForEachHistory([](RandomHistory& history) {
    for (const std::string& range : {std::string("main"), history.AnyBranch() + "..main"}) {
      for (const char* const path : {"dir", "d*"}) {
        const RevisionSet set = ParseRevisions(history.repo(), {range}).value();
        const auto read = [&](const auto& page, const auto& add) {
          return PageCommits(history.repo(), set, {.paths = {{path}}}, page, add);
        };
        EXPECT_EQ(JoinPages<Walked>(read, [](const Walked& walked) { return walked.id.ToHex(); }),
                  history.Git({"rev-list", range, "--", path}));
      }
    }
  });
}

TEST(PagesTest, ChangesAreThoseOfOneCall) {
  ForEachHistory([](RandomHistory& history) {
    const auto describe = [](const Change& change) {
      return fmt::format("{} {} {} {} {} {} {}", static_cast<char>(change.kind), change.before.path,
                         change.before.mode, change.before.id.ToHex(), change.after.path,
                         change.after.mode, change.after.id.ToHex());
    };
    const ObjectId before = history.test().TreeOf(history.AnyBranch());
    const ObjectId after = history.test().TreeOf("main");
    const ChangeOptions options{.rename_score = kRenameScore};
    const auto changes = FindChanges(history.repo(), before, after, options).value();
    Strings expected(changes.size());
    std::transform(changes.begin(), changes.end(), expected.begin(), describe);
    const auto read = [&](const auto& page, const auto& add) {
      const int reads = history.test().reads();
      EXPECT_EQ(PageChanges(history.repo(), before, after, options, page, add).value(),
                changes.size());
      EXPECT_TRUE(page.start.offset == 0 || history.test().reads() == reads);
      return Ok();
    };
    EXPECT_EQ(JoinPages<Change>(read, describe), expected);
  });
}

TEST(PagesTest, LastCommitsMatchTheirEntries) {
  ForEachHistory([](RandomHistory& history) {
    Repo& repo = history.repo();
    const ObjectId tip = history.test().Branch("main");
    const Entry top = *FindEntryCached(repo, history.test().TreeOf("main"), "").value();
    const Strings expected = JoinPages<Entry>(
        [&](const auto& page, const auto& add) { return PageFolder(repo, top, page, add); },
        [&](const Entry& entry) { return FindLastCommits(repo, tip, {entry}).value()[0].ToHex(); });
    EXPECT_EQ(expected.size(), history.Git({"ls-tree", "main"}).size());
    EXPECT_EQ(JoinPages<ObjectId>(
                  [&](const auto& page, const auto& add) {
                    return PageLastCommits(repo, tip, top, page, add);
                  },
                  [](const ObjectId& id) { return id.ToHex(); }),
              expected);
  });
}

}  // namespace
}  // namespace quorate::query
