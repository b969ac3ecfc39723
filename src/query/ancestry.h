// Which commits descend from which. All ids are those of existing commits. Wrong dates cost time, but change no answer.
#pragma once

#include <vector>

#include "query/commit_table.h"
#include "query/repo.h"

namespace quorate::query {

// As `git merge-base --all`, the newest first. Several `others` stand for a merge of them.
Result<std::vector<ObjectId>> FindMergeBases(Repo& repo, const ObjectId& one,
                                             const std::vector<ObjectId>& others);

// A commit is its own ancestor.
Result<bool> IsAncestor(Repo& repo, const ObjectId& ancestor, const ObjectId& descendant);

// Answers many questions about one commit, and reads no commit twice. An object answers only one of the two.
class Reachability {
 public:
  Reachability(Repo& repo, const ObjectId& commit) : table_(repo), commit_(commit) {}

  Result<bool> IsDescendant(const ObjectId& other);
  Result<bool> IsAncestor(const ObjectId& other);

 private:
  CommitTable table_;
  const ObjectId commit_;
  DateQueue unread_;  // Ancestors whose parents are not marked yet.
};

}  // namespace quorate::query
