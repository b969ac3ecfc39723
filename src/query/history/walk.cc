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

git::CommitGraph::MayChange MayChangeAnyOf(const std::vector<std::string>& paths) {
  std::vector<std::vector<git::PathKey>> keys;
  keys.reserve(paths.size());
  for (const std::string& path : paths) {
    keys.push_back(git::PathKey::WithFolders(path));
  }
  return [keys = std::move(keys)](const git::PathFilter& filter) {
    return std::ranges::any_of(keys,
                               [&filter](const auto& path) { return filter.MayHaveAll(path); });
  };
}

void LimitToPaths(Repo& repo, std::vector<std::string> paths, git::HistoryOptions& history) {
  const git::CommitGraph::MayChange may_change = MayChangeAnyOf(paths);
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

// FollowedFile selects commits as `git log --follow` does: it sees all commits in the order of the
// walk, and knows one name of the file at a time, even on parallel branches. A process compares
// contents only where a commit adds the file.
class FollowedFile {
 public:
  static bool Supports(const WalkOptions& options, const std::vector<std::string>& paths) {
    return paths.size() == 1 && paths == options.paths.patterns && !paths.front().empty() &&
           !paths.front().ends_with('/') && options.order == WalkOptions::Order::kDefault &&
           !options.first_parent && !options.only_tips && !options.reverse;
  }

  FollowedFile(Repo& repo, git::CommitTable& table, std::string path)
      : repo_(repo), table_(table), paths_{std::move(path)}, may_change_(MayChangeAnyOf(paths_)) {}

  // True if one process for the whole walk is cheaper, or if a folder and the file share a name.
  bool has_given_up() const { return has_given_up_; }

  // Returns the name of the file in `node`, or nullopt if that commit is not listed.
  Result<std::optional<std::string>> Take(const CommitNode& node) {
    CommitNode* const parent = node.parents.empty() ? nullptr : node.parents.front();
    if (node.parents.size() > 1 ||
        (parent != nullptr && repo_.SkipUnchanged(node.id, may_change_, 0, 1) == parent->id)) {
      return std::optional<std::string>();
    }
    QUORATE_TRY(parent != nullptr ? table_.Load(*parent) : Ok());
    int changes = 0;
    bool is_added = false;
    const Visit<Change> count = [&](const Change& change) -> Status {
      is_added =
          is_added || (change.kind == Change::Kind::kAdded && change.after.path == paths_.front());
      return ++changes > 1 ? Enough() : Ok();
    };
    const ObjectId before = parent != nullptr ? parent->tree : repo_.empty_tree();
    QUORATE_TRY(UntilEnough(ForEachChange(repo_, before, node.tree, paths_, count)));
    const std::optional<std::string> name =
        changes > 0 ? std::optional(paths_.front()) : std::nullopt;
    if (is_added && parent != nullptr) {
      has_given_up_ = changes > 1 || ++processes_ > kProcessesMax;
      if (has_given_up_) {
        return Enough();
      }
      paths_.front() = QUORATE_TRY(AskGitForFormerPath(repo_, node.id, *name));
      may_change_ = MayChangeAnyOf(paths_);
    }
    return name;
  }

 private:
  static constexpr int kProcessesMax = 8;

  Repo& repo_;
  git::CommitTable& table_;
  std::vector<std::string> paths_;  // It has only the present name.
  git::CommitGraph::MayChange may_change_;
  int processes_ = 0;
  bool has_given_up_ = false;
};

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
  if (!paths || options.author || !options.messages.empty() || options.with_totals ||
      (options.follows_renames && !FollowedFile::Supports(options, *paths))) {
    return AskGitForLog(repo, set, options, visit);
  }
  git::HistoryOptions history{
      .order = options.order,
      .first_parent = options.first_parent,
      .only_tips = options.only_tips && std::ranges::none_of(set.tips, &Tip::excluded),
      .since = options.since,
      .until = options.until};
  git::CommitTable table(CommitsOf(repo));
  std::optional<FollowedFile> followed;
  if (options.follows_renames) {
    followed.emplace(repo, table, paths->front());
  } else if (!paths->empty()) {
    LimitToPaths(repo, *std::move(paths), history);
  }
  HistoryWalk walker(table, std::move(history));
  QUORATE_TRY(AddTips(repo, set, table, walker));
  std::uint64_t shown = 0;
  std::vector<Walked> reversed;
  Status visited;
  QUORATE_TRY(UntilEnough(walker.Run([&](const CommitNode& node) -> Status {
    if (!walker.Shows(node) ||
        node.parents.size() > options.parents_max.value_or(node.parents.size())) {
      return Ok();
    }
    std::optional<std::string> path = followed ? QUORATE_TRY(followed->Take(node)) : "";
    if (!path || ++shown <= options.skip) {
      return Ok();
    }
    const Walked walked{.id = node.id,
                        .left = node.Has(HistoryWalk::kLeft),
                        .path = options.with_path ? *std::move(path) : ""};
    if (options.reverse) {
      reversed.push_back(walked);
    } else {
      visited = visit(walked);
    }
    return !visited || shown - options.skip == options.count_max ? Enough() : Ok();
  })));
  if (followed && followed->has_given_up()) {
    const std::uint64_t listed = shown - std::min(shown, options.skip);
    WalkOptions rest = options;
    rest.skip += listed;
    rest.count_max = options.count_max.transform([listed](auto count) { return count - listed; });
    return AskGitForLog(repo, set, rest, visit);
  }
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
