#include "objects/internal/fetch/commit_walk.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <span>
#include <utility>

#include "base/check.h"
#include "git/protocol/fetch_arguments.h"

namespace quorate::objects::internal {
namespace {

constexpr int kExtraStepsMax = 5;  // As Git does.

std::span<const git::ObjectId> ParentsOf(const WalkedCommit& commit) {
  return {commit.parents.data(), commit.is_cut ? 0 : commit.parents.size()};
}

// Returns `found` and all descendants that `children` leads to.
absl::flat_hash_set<git::ObjectId> Descendants(
    std::vector<git::ObjectId> found,
    const absl::flat_hash_map<git::ObjectId, std::vector<git::ObjectId>>& children) {
  absl::flat_hash_set<git::ObjectId> descendants;
  while (!found.empty()) {
    const git::ObjectId id = found.back();
    found.pop_back();
    const auto at = children.find(id);
    if (descendants.insert(id).second && at != children.end()) {
      found.insert(found.end(), at->second.begin(), at->second.end());
    }
  }
  return descendants;
}

}  // namespace

// Returns null if the commit does not exist.
Result<WalkedCommit*> CommitWalk::Find(const git::ObjectId& id) {
  QUORATE_TRY(objects_.CountSteps(1));
  if (const auto at = by_id_.find(id); at != by_id_.end()) {
    return at->second;
  }
  std::optional<git::CommitLinks> links = QUORATE_TRY(objects_.FindCommit(id));
  if (!links) {
    return nullptr;
  }
  QUORATE_TRY(objects_.CountObject());
  commits_.push_back({*std::move(links), id});
  return by_id_[id] = &commits_.back();
}

Result<WalkedCommit*> CommitWalk::Load(const git::ObjectId& id) {
  WalkedCommit* const commit = QUORATE_TRY(Find(id));
  if (commit == nullptr) {
    return Error(Code::kNotFound, "commit " + id.ToHex() + " is missing");
  }
  return commit;
}

Status CommitWalk::AddWant(const git::ObjectId& id) {
  wants_.push_back(QUORATE_TRY(Load(id)));
  return Ok();
}

Result<bool> CommitWalk::AddHave(const git::ObjectId& id) {
  WalkedCommit* const commit = QUORATE_TRY(Find(id));
  if (commit != nullptr) {
    haves_.push_back(commit);
  }
  return commit != nullptr;
}

Status CommitWalk::AddShallow(const git::ObjectId& id) {
  WalkedCommit* const commit = QUORATE_TRY(Find(id));
  if (commit != nullptr && !std::exchange(commit->client_shallow, true)) {
    shallows_.push_back(commit);
  }
  return Ok();
}

Result<CommitWalk::Boundary> CommitWalk::Cut(std::uint32_t depth, bool is_relative) {
  Boundary boundary;
  const bool is_infinite = depth == git::kInfiniteDepth;
  if (depth > 0 && !is_infinite) {
    QUORATE_TRY(is_relative ? CheckWantsReachShallows() : Ok());
    depth += is_relative ? 1 : 0;
    QUORATE_TRY(CutAtDepth(is_relative ? shallows_ : wants_, depth, boundary));
  }
  for (WalkedCommit* commit : shallows_) {
    if (is_infinite || (commit->depth > 0 && commit->depth < depth)) {
      // The client gets the parents. It stays cut, because having it says nothing about having them.
      boundary.unshallow.push_back(commit->id);
      unshallowed_.push_back(commit);
      for (const git::ObjectId& parent : commit->parents) {
        QUORATE_TRY(AddWant(parent));
        wants_.back()->deepens = commit;
      }
    }
    commit->is_cut = true;
  }
  return boundary;
}

// Far from the wants, the search ends at commits that are older than all shallow ones.
Status CommitWalk::CheckWantsReachShallows() {
  constexpr std::size_t kNearCommits = 256;
  std::uint64_t oldest = std::numeric_limits<std::uint64_t>::max();
  for (const WalkedCommit* commit : shallows_) {
    oldest = std::min(oldest, commit->date);
  }
  absl::flat_hash_set<const WalkedCommit*> visited;
  std::deque<const WalkedCommit*> open(wants_.begin(), wants_.end());
  for (std::size_t missing = shallows_.size(); missing > 0; open.pop_front()) {
    if (open.empty()) {
      return Error(Code::kInvalidArgument, "a shallow commit lies outside the wanted history");
    }
    const WalkedCommit& commit = *open.front();
    if ((commit.date >= oldest || visited.size() < kNearCommits) &&
        visited.insert(&commit).second) {
      missing -= commit.client_shallow ? 1 : 0;
      for (const git::ObjectId& parent : commit.parents) {
        open.push_back(QUORATE_TRY(Load(parent)));
      }
    }
  }
  return Ok();
}

// Breadth first, so that each commit gets its shortest distance from a tip.
Status CommitWalk::CutAtDepth(const std::vector<WalkedCommit*>& tips, std::uint32_t depth,
                              Boundary& boundary) {
  std::deque<WalkedCommit*> open;
  const auto reach = [&open](WalkedCommit* commit, std::uint32_t distance) {
    if (commit->depth == 0) {
      commit->depth = distance;
      open.push_back(commit);
    }
  };
  for (WalkedCommit* tip : tips) {
    reach(tip, 1);
  }
  for (; !open.empty(); open.pop_front()) {
    WalkedCommit& commit = *open.front();
    commit.is_cut = commit.depth == depth;
    if (commit.is_cut && !commit.client_shallow) {
      boundary.shallow.push_back(commit.id);
    }
    for (const git::ObjectId& parent : ParentsOf(commit)) {
      reach(QUORATE_TRY(Load(parent)), commit.depth + 1);
    }
  }
  return Ok();
}

Result<bool> CommitWalk::EachWantHasCommonCommit() {
  absl::flat_hash_set<git::ObjectId> common;
  std::uint64_t oldest = 0;
  for (const WalkedCommit* have : haves_) {
    QUORATE_TRY(objects_.CountSteps(1 + have->parents.size()));
    common.insert(have->id);
    common.insert(ParentsOf(*have).begin(), ParentsOf(*have).end());
    // Like Git: a commit without a date (0) counts only if no other have follows it.
    oldest = oldest == 0 ? have->date : std::min(oldest, have->date);
  }
  absl::flat_hash_map<git::ObjectId, std::vector<git::ObjectId>> children;
  std::vector<git::ObjectId> found;
  absl::flat_hash_set<git::ObjectId> visited;
  std::vector<WalkedCommit*> open = wants_;
  while (!open.empty()) {
    const WalkedCommit& commit = *open.back();
    open.pop_back();
    QUORATE_TRY(objects_.CountSteps(1));
    if (!visited.insert(commit.id).second) {
      continue;
    }
    if (common.contains(commit.id)) {
      found.push_back(commit.id);
      continue;
    }
    for (const git::ObjectId& id : ParentsOf(commit)) {
      children[id].push_back(commit.id);
      if (common.contains(id)) {
        found.push_back(id);
        continue;
      }
      WalkedCommit* const parent = QUORATE_TRY(Load(id));
      if (parent->date >= oldest) {
        open.push_back(parent);
      }
    }
  }
  const absl::flat_hash_set<git::ObjectId> leading = Descendants(std::move(found), children);
  return std::ranges::all_of(
      wants_, [&leading](const WalkedCommit* want) { return leading.contains(want->id); });
}

void CommitWalk::Enqueue(WalkedCommit& commit) {
  QUORATE_CHECK(!commit.queued);
  commit.seen = true;
  commit.queued = true;
  new_queued_ += commit.client_has ? 0 : 1;
  queue_.push({commit.date, enqueued_++, &commit});
}

// If the commit has already left the queue as new, it enters it again, so that its ancestors are
// marked, too.
void CommitWalk::MarkClientHas(WalkedCommit& commit) {
  if (commit.client_has) {
    return;
  }
  commit.client_has = true;
  if (commit.queued) {
    new_queued_ -= 1;
  } else {
    Enqueue(commit);
  }
}

Status CommitWalk::EnqueueParents(const WalkedCommit& commit) {
  for (const git::ObjectId& id : ParentsOf(commit)) {
    WalkedCommit* const parent = QUORATE_TRY(Load(id));
    if (commit.client_has) {
      MarkClientHas(*parent);
    } else if (!parent->seen) {
      parent->deepens = commit.deepens;
      Enqueue(*parent);
    }
  }
  return Ok();
}

Result<std::optional<CommitWalk::Commits>> CommitWalk::FindNew(std::size_t count_max,
                                                               const IsCovered& is_covered) {
  for (const auto* commits : {&haves_, &unshallowed_}) {
    for (WalkedCommit* commit : *commits) {
      MarkClientHas(*commit);
    }
  }
  for (WalkedCommit* want : wants_) {
    if (!want->seen) {
      Enqueue(*want);
    }
  }
  std::vector<WalkedCommit*> found;
  std::uint64_t oldest = std::numeric_limits<std::uint64_t>::max();
  int extra_steps = 0;
  // A commit that is not older than a new one may be its descendant, and the client may have it. So
  // continue until all queued commits are older. A program may have made a whole history within one
  // second: then the answer may have objects that the client has, and is found soon.
  // A have with a wrong, early date makes its history look new, so a few older commits are read, too.
  const auto may_be_later = [&](std::uint64_t date) {
    return date > oldest ||
           ((date == oldest || found.size() > 1) && ++extra_steps <= kExtraStepsMax);
  };
  while (!queue_.empty() && (new_queued_ > 0 || may_be_later(queue_.top().date))) {
    WalkedCommit& commit = *queue_.top().commit;
    queue_.pop();
    commit.queued = false;
    if (!commit.client_has) {
      new_queued_ -= 1;
      if (is_covered && is_covered(commit.id)) {
        commit.ordered = true;
        continue;
      }
      found.push_back(&commit);
      oldest = std::min(oldest, commit.date);
    }
    if (found.size() > count_max) {
      return std::optional<Commits>();
    }
    QUORATE_TRY(EnqueueParents(commit));
  }
  return std::optional(ParentsFirst(found));
}

// Dates may be wrong, so this follows the parents.
std::vector<const WalkedCommit*> CommitWalk::ParentsFirst(const std::vector<WalkedCommit*>& found) {
  struct Visit {
    const WalkedCommit* commit;
    std::size_t next_parent = 0;
  };
  std::vector<const WalkedCommit*> ordered;
  std::vector<Visit> path;
  const auto enter = [&path](WalkedCommit& commit) {
    if (!commit.client_has && !std::exchange(commit.ordered, true)) {
      path.push_back({&commit});
    }
  };
  for (auto at = found.rbegin(); at != found.rend(); ++at) {
    for (enter(**at); !path.empty();) {
      const std::span<const git::ObjectId> parents = ParentsOf(*path.back().commit);
      if (path.back().next_parent < parents.size()) {
        enter(*by_id_.at(parents[path.back().next_parent++]));
      } else {
        ordered.push_back(path.back().commit);
        path.pop_back();
      }
    }
  }
  return ordered;
}

std::vector<git::ObjectId> CommitWalk::ParentTrees(const WalkedCommit& commit) const {
  std::vector<git::ObjectId> trees;
  for (const git::ObjectId& parent : ParentsOf(commit)) {
    trees.push_back(by_id_.at(parent)->tree);
  }
  return trees;
}

std::vector<git::ObjectId> CommitWalk::KnownParentTrees(const WalkedCommit& commit) const {
  std::vector<git::ObjectId> trees;
  for (const git::ObjectId& parent : commit.parents) {
    if (const auto at = by_id_.find(parent); at != by_id_.end() && at->second->client_has) {
      trees.push_back(at->second->tree);
    }
  }
  return trees;
}

std::vector<git::ObjectId> CommitWalk::ClientTrees(
    const std::vector<const WalkedCommit*>& found) const {
  constexpr std::size_t kTreesMax = 256;
  std::vector<git::ObjectId> trees;
  const auto add = [&trees](const WalkedCommit* commit) {
    if (commit->client_has && trees.size() < kTreesMax &&
        !std::ranges::contains(trees, commit->tree)) {
      trees.push_back(commit->tree);
    }
  };
  for (auto at = found.rbegin(); at != found.rend(); ++at) {
    for (const git::ObjectId& parent : ParentsOf(**at)) {
      add(by_id_.at(parent));
    }
  }
  std::ranges::for_each(unshallowed_, add);
  std::ranges::for_each(haves_, add);
  return trees;
}

}  // namespace quorate::objects::internal
