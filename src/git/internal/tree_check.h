// Checks trees: the order of their entries, and names that must not be checked out.
#pragma once

#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/internal/flaws.h"
#include "git/object/parsed_object.h"

namespace quorate::git::internal {

// Records the flaws of the tree and returns whether one of them refuses it.
bool IsTreeRefused(const std::vector<TreeEntry>& entries, Flaws& flaws);

}  // namespace quorate::git::internal
