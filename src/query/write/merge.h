// Merges like `git merge-tree`, with the attributes of HEAD, and rebases.
//
// A merge runs in process if it has one base and no path has changed on both sides. Otherwise a `git` process makes it.
// REQUIRES: the repository's objects are a draft (objects/draft_objects.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "query/common/repo.h"
#include "query/write/new_objects.h"

namespace quorate::query {

// One version of a file that is in conflict.
struct ConflictSide {
  enum class Stage : std::uint8_t { kBase = 1, kOurs = 2, kTheirs = 3 };
  std::string path;
  std::uint32_t mode = 0;
  Stage stage = Stage::kBase;
  ObjectId id{};
};

struct Merged {
  ObjectId tree;  // After a conflict its files have markers, which name the two commits.
  bool is_clean = true;
  std::vector<ConflictSide>
      conflicts{};  // In the order of paths. A few kinds of conflict have no file.

  std::vector<std::string> ConflictingPaths() const;
};

// The `.gitattributes` that choose how a file is merged. Git takes those of its checkout, and Gitaly those of HEAD.
enum class MergeAttributes : std::uint8_t { kOfHead, kOfOurs };

// The commits need no common ancestor.
Result<Merged> MergeCommits(Repo& repo, const ObjectId& ours, const ObjectId& theirs,
                            MergeAttributes attributes = MergeAttributes::kOfHead);

// Applies the change from the tree `before` to the tree `after` to the tree `onto`, as a cherry-pick does.
Result<Merged> ApplyChange(Repo& repo, const ObjectId& onto, const ObjectId& before,
                           const ObjectId& after,
                           MergeAttributes attributes = MergeAttributes::kOfHead);

enum class ReplayKind : std::uint8_t { kCherryPick, kRevert };

// Applies the change of `commit` against one of its parents to the tree `onto`, or undoes it there. `parent` counts
// from 0. A first commit changes the empty tree. REQUIRES: `parent` is 0, or the commit has it.
Result<Merged> ReplayChange(Repo& repo, const ObjectId& onto, const ObjectId& commit,
                            ReplayKind kind, std::size_t parent = 0,
                            MergeAttributes attributes = MergeAttributes::kOfHead);

struct CommitOrConflict {
  std::optional<ObjectId> commit{};  // Nothing: there is a conflict.
  std::vector<std::string> conflicts{};
};
// Leaves out merges, and commits whose change `upstream` has. kInvalidArgument: the two have no common ancestor.
Result<CommitOrConflict> Rebase(Repo& repo, const ObjectId& upstream, const ObjectId& branch,
                                const Identity& committer);

}  // namespace quorate::query
