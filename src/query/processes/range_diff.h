// Compares two series of commits with `git range-diff`.
#pragma once

#include <string>
#include <vector>

#include "query/common/repo.h"

namespace quorate::query {

// `arguments` are those of Git: two ranges, A...B, or a base and two tips. Ids are not abbreviated. Fails with
// UnknownRevision(), also if Git needs a range and gets none.
Status WriteRangeDiff(Repo& repo, const std::vector<std::string>& arguments, const Sink& sink);

// A commit of one series, and its counterpart in the other.
struct CommitPair {
  std::string before;   // An id, or dashes if only the other series has the commit.
  char relation = '=';  // One of "=!<>".
  std::string after;
  std::string title;
};
// The same in parts. The lines of a pair's diff follow the pair, without their indentation and their end.
Status VisitRangeDiff(Repo& repo, const std::vector<std::string>& arguments,
                      const Visit<CommitPair>& visit, const Sink& diff_line);

}  // namespace quorate::query
