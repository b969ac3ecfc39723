// Checks the objects that begin with header lines: commits and tags.
#pragma once

#include <string_view>

#include "git/internal/flaws.h"
#include "git/object/parsed_object.h"

namespace quorate::git::internal {

// Records the flaws of the object and returns whether one of them refuses it. `content` is the
// parsed text.
bool IsCommitRefused(std::string_view content, const ParsedCommit& commit, Flaws& flaws);
bool IsTagRefused(std::string_view content, const ParsedTag& tag, Flaws& flaws);

}  // namespace quorate::git::internal
