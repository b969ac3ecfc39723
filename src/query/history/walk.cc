#include "query/history/walk.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "git/pack/path_filter.h"
#include "query/files/changes.h"
#include "query/history/ancestry.h"
#include "query/history/git_log.h"

namespace quorate::query {
namespace {

using git::CommitNode;
using git::HistoryWalk;

Result<bool> DifferIn(Repo& repo, const ObjectId& before, const ObjectId& after,
                      const std::vector<std::string>& paths) {
  bool differs = false;
  if (before != after) {
    QUORATE_TRY(
        UntilEnough(ForEachChange(repo, before, after, paths, [&differs](const Change&) -> Status {
          differs = true;
          return Enough();
        })));
  }
  return differs;
}

void LimitToPaths(Repo& repo, std::vector<std::string> paths, git::HistoryOptions& history) {
  std::vector<std::vector<git::PathKey>> keys;
  keys.reserve(paths.size());
  for (const std::string& path : paths) {
    keys.push_back(git::PathKey::WithFolders(path));
  }
  const git::CommitGraph::MayChange may_change =
      [keys = std::move(keys)](const git::PathFilter& filter) {
        return std::ranges::any_of(keys,
                                   [&filter](const auto& path) { return filter.MayHaveAll(path); });
      };
  history.skip = [&repo, may_change](const ObjectId& commit,
                                     std::uint64_t date_min) -> Result<ObjectId> {
    QUORATE_TRY(repo.Step());
    return repo.SkipUnchanged(commit, may_change, date_min);
  };
  history.differs = [&repo, may_change, paths = std::move(paths)](
                        const CommitNode* parent, const CommitNode& node) -> Result<bool> {
    if (parent != nullptr && repo.SkipUnchanged(node.id, may_change, 0, 1) == parent->id) {
      return false;
    }
    return DifferIn(repo, parent != nullptr ? parent->tree : repo.empty_tree(), node.tree, paths);
  };
}

Status AddTips(Repo& repo, const RevisionSet& set, git::CommitTable& table, HistoryWalk& walk) {
  // Exclusion spreads at once through loaded commits, and which parents are excluded decides how a merge is simplified.
  for (std::size_t i = 0; i + 1 < set.tips.size(); ++i) {
    QUORATE_TRY(set.tips[i].left ? LoadUntilMergeBases(table, set.tips[i].id, set.tips[i + 1].id)
                                 : Ok());
  }
  for (const Tip& tip : set.tips) {
    if (const auto commit = QUORATE_TRY(repo.Peel(tip.id, ObjectType::kCommit))) {
      CommitNode& node = *QUORATE_TRY(table.Get(*commit));
      node.Set(tip.left ? HistoryWalk::kLeft : 0);
      walk.AddTip(node, tip.excluded);
    }
  }
  return Ok();
}

}  // namespace

Status WalkCommits(Repo& repo, const RevisionSet& set, const WalkOptions& options,
                   const Visit<Walked>& visit) {
  if (set.tips.empty() || options.count_max == 0) {
    return Ok();
  }
  std::optional<std::vector<std::string>> paths = options.paths.AsPaths();
  if (!paths || options.author || !options.messages.empty() || options.follows_renames ||
      options.with_totals) {
    return AskGitForLog(repo, set, options, visit);
  }
  git::HistoryOptions history{
      .order = options.order,
      .first_parent = options.first_parent,
      .only_tips = options.only_tips && std::ranges::none_of(set.tips, &Tip::excluded),
      .since = options.since,
      .until = options.until};
  if (!paths->empty()) {
    LimitToPaths(repo, *std::move(paths), history);
  }
  git::CommitTable table(CommitsOf(repo));
  HistoryWalk walker(table, std::move(history));
  QUORATE_TRY(AddTips(repo, set, table, walker));
  std::uint64_t shown = 0;
  std::vector<Walked> reversed;
  Status visited;
  QUORATE_TRY(UntilEnough(walker.Run([&](const CommitNode& node) -> Status {
    if (!walker.Shows(node) ||
        node.parents.size() > options.parents_max.value_or(node.parents.size()) ||
        ++shown <= options.skip) {
      return Ok();
    }
    const Walked walked{.id = node.id, .left = node.Has(HistoryWalk::kLeft)};
    if (options.reverse) {
      reversed.push_back(walked);
    } else {
      visited = visit(walked);
    }
    return !visited || shown - options.skip == options.count_max ? Enough() : Ok();
  })));
  for (auto walked = reversed.rbegin(); walked != reversed.rend(); ++walked) {
    QUORATE_TRY(visit(*walked));
  }
  return visited;
}

Result<WalkedTrees> FindTrees(Repo& repo, const RevisionSet& set) {
  git::CommitTable table(CommitsOf(repo));
  HistoryWalk walker(table, {});
  QUORATE_TRY(AddTips(repo, set, table, walker));
  WalkedTrees trees;
  QUORATE_TRY(walker.Run([&trees](const CommitNode& node) {
    (node.Has(HistoryWalk::kExcluded) ? trees.excluded : trees.included).push_back(node.tree);
    for (const CommitNode* const parent : node.parents) {
      if (!node.Has(HistoryWalk::kExcluded) && parent->Has(HistoryWalk::kExcluded)) {
        trees.excluded.push_back(parent->tree);
      }
    }
    return Ok();
  }));
  return trees;
}

}  // namespace quorate::query
