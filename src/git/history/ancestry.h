// Which commits descend from which. All ids are those of existing commits. Wrong dates cost time, but change no answer.
#pragma once

#include <vector>

#include "git/history/commit_table.h"

namespace quorate::git {

// As `git merge-base --all`, the newest first. Several `others` stand for a merge of them.
Result<std::vector<ObjectId>> FindMergeBases(const ReadLinks& read, const ObjectId& one,
                                             const std::vector<ObjectId>& others);

// Loads the commits that FindMergeBases() reads. REQUIRES: no commit has flags, as is the case afterwards.
Status LoadUntilMergeBases(CommitTable& table, const ObjectId& one, const ObjectId& other);

// A commit is its own ancestor.
Result<bool> IsAncestor(const ReadLinks& read, const ObjectId& ancestor,
                        const ObjectId& descendant);

// Answers many questions about one commit, and reads no commit twice. An object answers only one of the two.
class Reachability {
 public:
  Reachability(const ReadLinks& read, const ObjectId& commit) : table_(read), commit_(commit) {}

  Result<bool> IsDescendant(const ObjectId& other);
  Result<bool> IsAncestor(const ObjectId& other);

 private:
  CommitTable table_;
  const ObjectId commit_;
  DateQueue unread_;  // Ancestors whose parents are not marked yet.
};

}  // namespace quorate::git
