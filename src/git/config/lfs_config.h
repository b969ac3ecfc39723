// The file .lfsconfig, with which a commit sends LFS clients to a store of its choice.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "git/object/tree_diff.h"

namespace quorate::git {

// Returns `lfs.url`, or else each `remote.NAME.lfsurl`. A malformed file has none, and neither has one beyond 64 KiB.
std::vector<std::string> ParseLfsUrls(std::string_view text);

// The same for the file at the top of a tree, or of the commit or tag that leads to it. `find` reads objects of all types.
Result<std::vector<std::string>> FindLfsUrls(const FindTree& find, const ObjectId& id);

}  // namespace quorate::git
