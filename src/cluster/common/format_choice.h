// This key in a repository's partition records that a user has chosen the repository's object
// format (docs/formats/catalog.md).
#pragma once

#include <string_view>

namespace quorate::cluster {

inline constexpr std::string_view kFormatChoiceKey = "format/choice";
inline constexpr std::string_view kFormatIsChosen = "chosen";

}  // namespace quorate::cluster
