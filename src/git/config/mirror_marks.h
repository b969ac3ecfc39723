// How a pull mirror marks its repository (docs/formats/access.md).
#pragma once

#include <string_view>

namespace quorate::git {

// The variable with the mirror's agreement. It is the mirror's own state, so listings of the configuration omit it.
inline constexpr std::string_view kMirrorAgreementVariable = "quorate.mirror";

// The default branch that a user has set while a mirror pulled. The mirror leaves HEAD there.
inline constexpr std::string_view kKeptHeadVariable = "quorate.kepthead";

}  // namespace quorate::git
