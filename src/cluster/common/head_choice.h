// This key in a repository's partition records whether the repository's default branch was chosen
// (docs/formats/catalog.md).
#pragma once

#include <string_view>

namespace quorate::cluster {

inline constexpr std::string_view kHeadChoiceKey = "head/choice";
inline constexpr std::string_view kHeadIsOpen = "open";
inline constexpr std::string_view kHeadIsChosen = "chosen";

}  // namespace quorate::cluster
