#include "hooks/commit_graph.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "git/object/parsed_object.h"

namespace quorate::hooks {
namespace {

constexpr int kNestedTagsMax = 10;
// The walk reads so many commits more than dates require, because the clocks of committers differ.
constexpr int kExtraSteps = 5;

// Visits commits from the newest to the oldest, and passes the mark "excluded" on to parents.
class RangeWalk {
 public:
  explicit RangeWalk(CommitGraph& graph) : graph_(graph) {}

  void Add(const git::ObjectId& id, bool exclude) {
    const CommitGraph::Commit* const commit = graph_.Find(id);
    if (commit == nullptr) {
      range_.complete = false;
      return;
    }
    const bool first = seen_.insert(id).second;
    if (exclude && range_.excluded.insert(id).second) {
      // A commit that was visited already is visited again, to exclude its parents.
      if (pending_.erase(id) == 0) {
        queue_.emplace(commit->date, id);
      }
    } else if (first) {
      pending_.insert(id);
      queue_.emplace(commit->date, id);
    }
  }

  CommitGraph::Range Run() && {
    int extra_steps = kExtraSteps;
    while (!queue_.empty() && !graph_.exhausted() && (MayChange() || extra_steps-- > 0)) {
      VisitNewest();
    }
    range_.complete = range_.complete && pending_.empty();
    std::erase_if(range_.commits, [this](const auto& id) { return range_.excluded.contains(id); });
    return std::move(range_);
  }

 private:
  // An excluded commit that is not older than a listed one may still lead to it.
  bool MayChange() const { return !pending_.empty() || queue_.begin()->first >= oldest_listed_; }

  void VisitNewest() {
    const auto [date, id] = *queue_.begin();
    queue_.erase(queue_.begin());
    const bool listed = pending_.erase(id) > 0;
    if (listed) {
      range_.commits.push_back(id);
      oldest_listed_ = std::min(oldest_listed_, date);
    }
    for (const git::ObjectId& parent : graph_.Find(id)->parents) {
      Add(parent, /*exclude=*/!listed);
    }
  }

  CommitGraph& graph_;
  CommitGraph::Range range_;
  std::multimap<std::uint64_t, git::ObjectId, std::greater<>> queue_;  // By date.
  std::set<git::ObjectId> seen_;
  std::set<git::ObjectId> pending_;  // In the queue, and not excluded.
  std::uint64_t oldest_listed_ = std::numeric_limits<std::uint64_t>::max();
};

}  // namespace

std::optional<git::Object> CommitGraph::Read(const git::ObjectId& id) {
  if (exhausted()) {
    return std::nullopt;
  }
  ++reads_;
  Result<std::optional<git::Object>> found = find_(id, kEventObjectBytesMax);
  std::optional<git::Object> object = found ? *std::move(found) : std::nullopt;
  read_bytes_ += object ? object->content.size() : 0;
  return object;
}

const CommitGraph::Commit* CommitGraph::Find(const git::ObjectId& id) {
  if (const auto known = commits_.find(id); known != commits_.end()) {
    return &known->second;
  }
  const std::optional<git::Object> object = Read(id);
  if (!object || object->type != git::ObjectType::kCommit) {
    return nullptr;
  }
  Result<git::ParsedCommit> parsed = git::ParseCommit(id.format(), object->content);
  if (!parsed) {
    return nullptr;
  }
  const std::uint64_t date = parsed->Date();
  return &(
      commits_[id] = {.tree = parsed->tree, .parents = std::move(parsed->parents), .date = date});
}

std::optional<git::ObjectId> CommitGraph::Peel(git::ObjectId id) {
  for (int depth = 0; depth <= kNestedTagsMax; ++depth) {
    const std::optional<git::Object> object = Read(id);
    if (!object) {
      break;
    }
    if (object->type != git::ObjectType::kTag) {
      return id;
    }
    const Result<git::ParsedTag> tag = git::ParseTag(id.format(), object->content);
    if (!tag) {
      break;
    }
    id = tag->target;
  }
  return std::nullopt;
}

CommitGraph::Range CommitGraph::Walk(const git::ObjectId& tip,
                                     const std::vector<git::ObjectId>& bases) {
  RangeWalk walk(*this);
  walk.Add(tip, /*exclude=*/false);
  for (const git::ObjectId& base : bases) {
    walk.Add(base, /*exclude=*/true);
  }
  return std::move(walk).Run();
}

}  // namespace quorate::hooks
