#include "hooks/new_commits.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "git/parsed_object.h"
#include "git/tree_diff.h"

namespace quorate::hooks {
namespace {

constexpr int kCommitsReadMax = 2000;
constexpr int kTreesReadMax = 2000;
constexpr std::size_t kObjectBytesMax = 8 << 20;
constexpr std::size_t kMessageBytesMax = 16 << 10;

// As `git rev-list after ^before`, newest first.
class Walk {
 public:
  explicit Walk(git::ObjectStore& objects) : objects_(objects) {}

  Result<std::vector<CommitSummary>> Run(const git::ObjectId& after,
                                         const std::optional<git::ObjectId>& before,
                                         std::size_t count_max) {
    if (before) {
      QUORATE_TRY(Add(*before, /*is_old=*/true));
    }
    QUORATE_TRY(Add(after, /*is_old=*/false));
    std::vector<CommitSummary> found;
    while (found.size() < count_max && std::ranges::any_of(queue_, [this](const auto& queued) {
             return !commits_.at(queued.second).is_old;
           })) {
      const git::ObjectId id = queue_.rbegin()->second;
      queue_.erase(std::prev(queue_.end()));
      Commit& commit = commits_.at(id);
      if (!commit.is_old) {
        found.push_back(commit.summary);
        QUORATE_TRY(AddFiles(commit, found.back()));
      }
      for (const git::ObjectId& parent : std::vector(commit.parents)) {
        QUORATE_TRY(Add(parent, commits_.at(id).is_old));
      }
    }
    std::ranges::reverse(found);
    return found;
  }

 private:
  struct Commit {
    CommitSummary summary;
    git::ObjectId tree;
    std::vector<git::ObjectId> parents;
    bool is_old = false;
  };

  Status Add(const git::ObjectId& id, bool is_old) {
    if (const auto known = commits_.find(id); known != commits_.end()) {
      if (is_old && !std::exchange(known->second.is_old, true)) {
        queue_.emplace(known->second.summary.date_unix, id);  // Its parents are old, too.
      }
      return Ok();
    }
    if (commits_.size() >= kCommitsReadMax) {
      return Ok();
    }
    const std::optional<git::Object> object = QUORATE_TRY(objects_.Find(id, kObjectBytesMax));
    if (!object || object->type != git::ObjectType::kCommit) {
      return Ok();
    }
    const git::ParsedCommit parsed = QUORATE_TRY(git::ParseCommit(id.format(), object->content));
    Commit commit{.summary = {.id = id,
                              .message = {},
                              .author_name = {},
                              .author_email = {},
                              .date_unix = static_cast<std::int64_t>(parsed.Date()),
                              .added = {},
                              .modified = {},
                              .removed = {}},
                  .tree = parsed.tree,
                  .parents = parsed.parents,
                  .is_old = is_old};
    commit.summary.author_name = parsed.Author().name;
    commit.summary.author_email = parsed.Author().email;
    commit.summary.message = parsed.Message().substr(0, kMessageBytesMax);
    queue_.emplace(commit.summary.date_unix, id);
    commits_.emplace(id, std::move(commit));
    return Ok();
  }

  // Compares with the first parent.
  Status AddFiles(const Commit& commit, CommitSummary& summary) {
    std::optional<git::ObjectId> old;
    if (!commit.parents.empty()) {
      const auto parent = QUORATE_TRY(objects_.Find(commit.parents.front(), kObjectBytesMax));
      if (parent) {
        old = QUORATE_TRY(git::ParseCommit(summary.id.format(), parent->content)).tree;
      }
    }
    const auto find = [this](const git::ObjectId& id) {
      return objects_.Find(id, kObjectBytesMax);
    };
    const auto note = [&summary](const git::FileChange& change) {
      (!change.before  ? summary.added
       : !change.after ? summary.removed
                       : summary.modified)
          .emplace_back(change.path);
      return Ok();
    };
    QUORATE_TRY(git::DiffTrees(old, commit.tree, find, budget_, note));
    return Ok();
  }

  git::ObjectStore& objects_;
  std::map<git::ObjectId, Commit> commits_;
  std::set<std::pair<std::int64_t, git::ObjectId>> queue_;
  git::DiffBudget budget_ = {
      .trees = kTreesReadMax, .tree_bytes = 64 << 20, .files = 100'000, .path_bytes = 4 << 20};
};

}  // namespace

Result<std::vector<CommitSummary>> FindNewCommits(git::ObjectStore& objects, git::ObjectId after,
                                                  const std::optional<git::ObjectId>& before,
                                                  std::size_t count_max) {
  // An annotated tag leads to its commit.
  for (int depth = 0; depth < 10; ++depth) {
    const auto object = QUORATE_TRY(objects.Find(after, kObjectBytesMax));
    if (!object || object->type != git::ObjectType::kTag) {
      break;
    }
    after = QUORATE_TRY(git::ParseTag(after.format(), object->content)).target;
  }
  return Walk(objects).Run(after, before, count_max);
}

}  // namespace quorate::hooks
