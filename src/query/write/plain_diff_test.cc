#include "query/write/plain_diff.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <optional>
#include <string>

#include "query/testing/random_history.h"

namespace quorate::query {
namespace {

// Removes or doubles one line or one byte, or changes one digit.
std::string Mutated(RandomHistory& history, std::string diff) {
  const std::size_t at = history.Below(diff.size());
  const std::size_t begin = at == 0 ? 0 : diff.rfind('\n', at - 1) + 1;
  const std::size_t size = diff.find('\n', at) + 1 - begin;
  switch (history.Below(5)) {
    case 0:
      return diff.erase(begin, size);
    case 1:
      return diff.insert(begin, diff.substr(begin, size));
    case 2:
      return diff.erase(at, 1);
    case 3:
      return diff.insert(begin, "\\ No newline at end of file\n");
    default:
      const std::size_t digit = diff.find_first_of("0123456789", diff.find("@@", at));
      return digit == std::string::npos ? diff
                                        : diff.replace(digit, 1, std::to_string(history.Below(10)));
  }
}

TEST(PlainDiffTest, AppliesOnlyWhatGitAppliesInTheSameWay) {
  int applied = 0;
  int declined = 0;
  ForEachHistory([&](RandomHistory& history) {
    git::GitRepo& git = history.test().git();
    for (int round = 0; round < 15; ++round) {
      const std::string before = history.AnyBranch();
      const std::string after = history.AnyBranch();
      const Strings paths = history.Git({"diff", "--name-only", "--no-renames", before, after});
      if (paths.empty()) {
        continue;
      }
      const std::string context = history.AnyOf({"-U0", "-U1", "-U3"});
      const std::string diff =
          git.Run({"diff", "--no-renames", context, before, after, "--", history.AnyOf(paths)}).out;
      for (int variant = 0; variant < 12 && !diff.empty(); ++variant) {
        const std::string given = variant < 3 ? diff : Mutated(history, diff);
        const std::string onto = variant == 1 || variant == 2 ? history.AnyBranch() : before;
        const std::optional<ObjectId> tree =
            ApplyPlainDiff(history.repo(), history.test().TreeOf(onto), given).value();
        (tree ? applied : declined) += 1;
        if (tree) {
          SCOPED_TRACE(given);
          ASSERT_EQ(git.Run({"read-tree", onto}).status, 0);
          ASSERT_EQ(git.Run({"apply", "--cached"}, given).status, 0);
          ASSERT_EQ(history.Git({"write-tree"}), Strings{tree->ToHex()});
        }
      }
    }
  });
  EXPECT_GT(applied, 0);
  EXPECT_GT(declined, 0);
}

TEST(PlainDiffTest, AddsChangesAndDeletesFilesWithoutAProcess) {
  TestRepo test(CommitOfFiles({{"a", "1\n2"}, {"d/b", "3\n"}}));
  TestRepo expected(CommitOfFiles({{"a", "1\n2\n"}, {"e/c", "4"}}));
  const std::optional<ObjectId> tree =
      ApplyPlainDiff(test.repo(), test.TreeOf("main"),
                     "diff --git a/a b/a\nindex 1..2 100644\n--- a/a\n+++ b/a\n@@ -1,2 +1,2 @@\n"
                     " 1\n-2\n\\ No newline at end of file\n+2\n"
                     "diff --git a/d/b b/d/b\ndeleted file mode 100644\n--- a/d/b\n+++ /dev/null\n"
                     "@@ -1 +0,0 @@\n-3\n"
                     "diff --git a/e/c b/e/c\nnew file mode 100644\n--- /dev/null\n+++ b/e/c\n"
                     "@@ -0,0 +1 @@\n+4\n\\ No newline at end of file\n")
          .value();
  EXPECT_EQ(tree, expected.TreeOf("main"));
  EXPECT_EQ(test.processes(), 0);
}

}  // namespace
}  // namespace quorate::query
