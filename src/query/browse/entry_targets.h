// What symbolic links and submodules point at. `top` is the tree of a commit.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "query/common/repo.h"
#include "query/files/tree.h"

namespace quorate::query {

bool IsSymbolicLink(const Entry& entry);
// At most 4 KiB, as in a file system.
Result<std::string> ReadSymbolicLink(Repo& repo, const Entry& link);
// The entry that `path` names in a checkout. Nothing: it is missing, outside the tree, or more than 16 links away.
Result<std::optional<Entry>> FollowLinks(Repo& repo, const ObjectId& top, std::string_view path);

// As written in .gitmodules. Nothing: that file lacks it, is malformed, or is larger than 1 MiB.
Result<std::optional<std::string>> FindSubmoduleUrl(Repo& repo, const ObjectId& top,
                                                    std::string_view path);

}  // namespace quorate::query
