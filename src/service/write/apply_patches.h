// Makes commits of mailed patches, with `git am --3way`.
#pragma once

#include <string>

#include "base/result.h"
#include "query/write/new_objects.h"
#include "service/write/draft.h"

namespace quorate::service {

// Returns the last commit. `mailbox` is the path of a file. kConflict: a patch does not apply; the message is Git's, and
// names the patch.
Result<git::ObjectId> ApplyPatches(Draft& draft, const git::ObjectId& parent,
                                   const std::string& mailbox, const query::Identity& committer);

}  // namespace quorate::service
