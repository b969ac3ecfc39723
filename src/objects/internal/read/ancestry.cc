#include "objects/internal/read/ancestry.h"

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "git/history/ancestry.h"
#include "git/object/parsed_object.h"

namespace quorate::objects::internal {
namespace {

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
  git::BoundedCommits commits(find, commits_max, kShortWalkBytesMax);
  return git::IsAncestor(std::ref(commits), ancestor, descendant);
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
