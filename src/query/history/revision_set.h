// RevisionSet: the arguments of `git rev-list`, with all names resolved.
#pragma once

#include <string>
#include <vector>

#include "query/common/repo.h"

namespace quorate::query {

struct Tip {
  ObjectId id;
  bool excluded = false;
  bool left = false;   // The left side of A...B.
  std::string path{};  // Of REVISION:PATH.
};

struct RevisionSet {
  std::vector<Tip> tips{};

  // One line for each tip, for --stdin.
  std::string ForGit() const;
};

// Knows the ranges of gitrevisions(7), --not, --all, --branches, --tags, --glob and --alternate-refs. Fails with
// UnknownRevision().
//
// With "--not --all" it reads references other than branches and tags only if they can matter. They cannot if the other
// tips add only quarantined commits, as for a push that is being validated.
Result<RevisionSet> ParseRevisions(Repo& repo, const std::vector<std::string>& arguments);

}  // namespace quorate::query
