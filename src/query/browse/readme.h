// Finds the file that describes a folder.
#pragma once

#include <optional>
#include <string_view>

#include "query/common/repo.h"
#include "query/files/tree.h"

namespace quorate::query {

bool HasMarkdownName(std::string_view path);

// Returns a regular file, which a symbolic link may have led to. `top` is the tree of the commit.
Result<std::optional<Entry>> FindReadme(Repo& repo, const ObjectId& top, const Entry& folder);

}  // namespace quorate::query
