// Lists commits as `git log` does, in the same order and with the same simplification of history.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "git/history/history_walk.h"
#include "query/common/repo.h"
#include "query/files/pathspec.h"
#include "query/history/revision_set.h"

namespace quorate::query {

struct WalkOptions {
  using Order = git::HistoryOptions::Order;

  Order order = Order::kDefault;
  bool first_parent = false;
  bool only_tips = false;  // --no-walk. It has no effect if a tip is excluded.
  std::optional<std::size_t> parents_max{};
  std::optional<std::int64_t> since{};  // Committers' dates, both inclusive.
  std::optional<std::int64_t> until{};
  Pathspec paths{};
  std::uint64_t skip = 0;
  std::optional<std::uint64_t> count_max{};
  bool reverse = false;  // Applies after the two above.

  // Each of these needs a process, as does a pathspec with wildcards.
  std::optional<std::string> author{};  // Basic regular expressions.
  std::vector<std::string> messages{};
  bool ignore_case = false;
  bool maps_authors = false;     // `author` sees the names of the mailmap.
  bool follows_renames = false;  // In a plain walk, only the search for a former name does.
  bool with_totals = false;
  bool with_path = false;  // REQUIRES: `follows_renames`, one path, no `reverse`, no `with_totals`.
};

struct ChangeTotals {
  std::uint64_t files = 0;
  std::uint64_t added = 0;  // Lines.
  std::uint64_t removed = 0;
};

struct Walked {
  ObjectId id;
  bool left = false;  // From the left side of A...B. A process does not report it.
  std::optional<ChangeTotals> totals{};  // If they were asked for, and `git log` shows any.
  std::string path{};  // If it was asked for: the name of the followed file in this commit.
};

// Ignores tips that are not commits or tags of commits.
Status WalkCommits(Repo& repo, const RevisionSet& set, const WalkOptions& options,
                   const Visit<Walked>& visit);

// The trees of the commits of a set, and of the excluded commits that border on them.
struct WalkedTrees {
  std::vector<ObjectId> included;
  std::vector<ObjectId> excluded;
};
Result<WalkedTrees> FindTrees(Repo& repo, const RevisionSet& set);

}  // namespace quorate::query
