// Turns GitLab's storages and paths into names of repositories. Different paths get different names, so no table is needed. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::gitlab {

// kInvalidArgument unless it has 1 to 64 letters, digits, dots, dashes and underscores, and can be part of a name.
Status CheckStorageName(std::string_view storage);

// "gitlab/STORAGE/"
std::string PrefixOf(std::string_view storage);

// The path "@hashed/6b/86/H.git" becomes "gitlab/STORAGE/@hashed/6b/86/H". "=" and what a name may not have become "=XX",
// and a path without ".git" gets a final "=". kInvalidArgument: the path leaves the storage, or is too long.
Result<std::string> NameOf(std::string_view storage, std::string_view path);

}  // namespace quorate::gitlab
