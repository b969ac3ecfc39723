// This key in a repository's partition records how the repository got its object format
// (docs/formats/catalog.md).
#pragma once

#include <string_view>

namespace quorate::cluster {

inline constexpr std::string_view kFormatChoiceKey = "format/choice";
inline constexpr std::string_view kFormatIsChosen = "chosen";  // By a user.
// The format is that of a push, which may have failed afterwards.
inline constexpr std::string_view kFormatIsAdopted = "adopted";

}  // namespace quorate::cluster
