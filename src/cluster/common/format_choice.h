// The key in a repository's partition that records that a user has chosen its object format (docs/formats/catalog.md).
#pragma once

#include <string_view>

namespace quorate::cluster {

inline constexpr std::string_view kFormatChoiceKey = "format/choice";
inline constexpr std::string_view kFormatIsChosen = "chosen";

}  // namespace quorate::cluster
