// These functions find out whether one commit is an ancestor of another, like `git merge-base --is-ancestor`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/child.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "objects/internal/common/git_child.h"

namespace quorate::objects::internal {

using FindCommit = std::function<Result<std::optional<git::Object>>(const git::ObjectId&)>;

inline constexpr std::size_t kShortWalkBytesMax = 4 << 20;

// Walks from both commits, newest first, and reads at most `commits_max` commits. It reads no
// further one after kShortWalkBytesMax.
//   kResourceExhausted  more commits would be needed
//   kNotFound           one of the two does not exist, or is not a commit
// Other errors are those of `find`.
Result<bool> IsAncestorNearby(const git::ObjectId& ancestor, const git::ObjectId& descendant,
                              const FindCommit& find, std::uint32_t commits_max);

// Returns whether one of `descendants` descends from `ancestor`. Runs a git process for each.
// REQUIRES: all commits exist in `place`.
Result<bool> AskGitIsAncestor(const git::ObjectId& ancestor,
                              const std::vector<git::ObjectId>& descendants, const GitPlace& place,
                              env::ChildLauncher& children);

// Follows parents from `id` through the commits that `find_new` finds, and returns the first commits that it does not
// find. New commits are only in memory, so Git can continue the walk only from the returned ones.
Result<std::vector<git::ObjectId>> LeaveNewCommits(
    const git::ObjectId& id,
    const std::function<const std::string*(const git::ObjectId&)>& find_new);

}  // namespace quorate::objects::internal
