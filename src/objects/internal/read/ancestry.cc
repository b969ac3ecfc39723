#include "objects/internal/read/ancestry.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"

namespace quorate::objects::internal {
namespace {

struct Commit {
  std::vector<git::ObjectId> parents;
  std::uint64_t date = 0;
  bool below_ancestor = false;    // It is the ancestor in question, or reachable from it.
  bool below_descendant = false;  // The same for the descendant.
};

// Walks the history. Dates only decide the order in which it reads commits, so wrong dates do not
// change the result.
class Walk {
 public:
  Walk(const git::ObjectId& ancestor, const FindCommit& find, std::uint32_t commits_max)
      : ancestor_(ancestor), find_(find), commits_left_(commits_max) {}

  Result<bool> Run(const git::ObjectId& descendant) {
    QUORATE_TRY(Mark(ancestor_, /*below_ancestor=*/true, /*below_descendant=*/false));
    QUORATE_TRY(Mark(descendant, /*below_ancestor=*/false, /*below_descendant=*/true));
    while (!commits_.at(ancestor_).below_descendant && MayStillLeadThere()) {
      const git::ObjectId next = queue_.rbegin()->second;
      queue_.erase(std::prev(queue_.end()));
      const Commit commit = commits_.at(next);
      for (const git::ObjectId& parent : commit.parents) {
        QUORATE_TRY(Mark(parent, commit.below_ancestor, commit.below_descendant));
      }
    }
    return commits_.at(ancestor_).below_descendant;
  }

 private:
  // Commits below the ancestor cannot lead to it, so the walk ends when the queue has no others.
  bool MayStillLeadThere() const {
    return std::ranges::any_of(
        queue_, [this](const auto& queued) { return !commits_.at(queued.second).below_ancestor; });
  }

  Status Mark(const git::ObjectId& id, bool below_ancestor, bool below_descendant) {
    Commit& commit = *QUORATE_TRY(Load(id));
    if ((below_ancestor && !commit.below_ancestor) ||
        (below_descendant && !commit.below_descendant)) {
      commit.below_ancestor = commit.below_ancestor || below_ancestor;
      commit.below_descendant = commit.below_descendant || below_descendant;
      queue_.emplace(commit.date, id);
    }
    return Ok();
  }

  Result<Commit*> Load(const git::ObjectId& id) {
    if (const auto known = commits_.find(id); known != commits_.end()) {
      return &known->second;
    }
    if (commits_left_ == 0 || bytes_read_ > kShortWalkBytesMax) {
      return Error(Code::kResourceExhausted, "the history is too long for a short walk");
    }
    commits_left_ -= 1;
    const std::optional<git::Object> object = QUORATE_TRY(find_(id));
    if (!object || object->type != git::ObjectType::kCommit) {
      return Error(Code::kNotFound, "commit " + id.ToHex() + " does not exist");
    }
    bytes_read_ += object->content.size();
    git::ParsedCommit parsed = QUORATE_TRY(git::ParseCommit(id.format(), object->content));
    const std::uint64_t date = parsed.Date();
    return &commits_.emplace(id, Commit{.parents = std::move(parsed.parents), .date = date})
                .first->second;
  }

  const git::ObjectId ancestor_;
  const FindCommit& find_;
  std::uint32_t commits_left_;
  std::size_t bytes_read_ = 0;
  std::map<git::ObjectId, Commit> commits_;
  std::set<std::pair<std::uint64_t, git::ObjectId>> queue_;  // By date.
};

// `git merge-base` exits with 1 if the commit is not an ancestor.
Result<bool> AskGitOfOne(const git::ObjectId& ancestor, const git::ObjectId& descendant,
                         const GitPlace& place, env::ChildLauncher& children) {
  const std::unique_ptr<env::Child> child = QUORATE_TRY(children.Launch(
      GitChild(place, {"merge-base", "--is-ancestor", ancestor.ToHex(), descendant.ToHex()})));
  child->CloseStdin();
  const int status = QUORATE_TRY(child->Wait());
  if (status > 1) {
    const std::string said = QUORATE_TRY(child->ReadStderr(500));
    return Error(Code::kInternal, "git merge-base: " + said);
  }
  return status == 0;
}

}  // namespace

Result<bool> IsAncestorNearby(const git::ObjectId& ancestor, const git::ObjectId& descendant,
                              const FindCommit& find, std::uint32_t commits_max) {
  return Walk(ancestor, find, commits_max).Run(descendant);
}

Result<std::vector<git::ObjectId>> LeaveNewCommits(
    const git::ObjectId& id,
    const std::function<const std::string*(const git::ObjectId&)>& find_new) {
  std::vector<git::ObjectId> left;
  std::vector<git::ObjectId> open = {id};
  std::set<git::ObjectId> seen = {id};
  while (!open.empty()) {
    const git::ObjectId next = open.back();
    open.pop_back();
    const std::string* const content = find_new(next);
    if (content == nullptr) {
      left.push_back(next);
      continue;
    }
    const git::ParsedCommit commit = QUORATE_TRY(git::ParseCommit(next.format(), *content));
    for (const git::ObjectId& parent : commit.parents) {
      if (seen.insert(parent).second) {
        open.push_back(parent);
      }
    }
  }
  return left;
}

Result<bool> AskGitIsAncestor(const git::ObjectId& ancestor,
                              const std::vector<git::ObjectId>& descendants, const GitPlace& place,
                              env::ChildLauncher& children) {
  for (const git::ObjectId& descendant : descendants) {
    if (QUORATE_TRY(AskGitOfOne(ancestor, descendant, place, children))) {
      return true;
    }
  }
  return false;
}

}  // namespace quorate::objects::internal
