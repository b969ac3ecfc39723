// Makes commits of mailed patches with `git am`, and a tree of a diff with `git apply`.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "query/write/new_objects.h"
#include "service/write/draft.h"

namespace quorate::service {

// A patch names blobs by their ids, and Git can copy such a blob into the result.
enum class PatchMayUse : std::uint8_t {
  kOnlyParent,  // The files of the commit to which it is applied.
  kFullIds,     // Also the result of a binary patch, which needs its full id.
  // Also a base that it names by an abbreviation. Only this choice merges a patch whose context has changed.
  kAnyBlob,
};

struct PatchOptions {
  PatchMayUse may_use = PatchMayUse::kAnyBlob;
  // The lines of a patch are then those of the stored files, with their carriage returns, and errors name their cause.
  // GitLab expects Gitaly's conversions and words.
  bool is_for_api = false;
};

// Returns the last commit. `mailbox` is the path of a file. kConflict: a patch does not apply; the message is Git's, and
// names the patch. kInvalidArgument: a mail is malformed.
Result<git::ObjectId> ApplyPatches(Draft& draft, const git::ObjectId& parent,
                                   const std::string& mailbox, const query::Identity& committer,
                                   const PatchOptions& options = {});

// Returns the tree that the diff makes of the commit `parent`. It never merges. Fails like ApplyPatches().
Result<git::ObjectId> ApplyDiff(Draft& draft, const git::ObjectId& parent, std::string_view diff,
                                PatchMayUse may_use);

}  // namespace quorate::service
