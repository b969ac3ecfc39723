// Actors in the history of a repository that are not callers. No user can have the name "quorate".
#pragma once

#include <string_view>

namespace quorate::txn {

// A base of the archive has the values of all earlier changes, but not their actors.
inline constexpr std::string_view kActorOfBases = "quorate/base";

}  // namespace quorate::txn
