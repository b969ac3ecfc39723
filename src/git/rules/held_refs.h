// The names of references that keep objects from being pruned for a while (docs/formats/state.md). No client sees them.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "git/object/object_id.h"

namespace quorate::git {

inline constexpr std::string_view kHeldRefPrefix = "refs/quorate/held/";
// Sorts after every name with that prefix, and before all others that follow.
inline constexpr std::string_view kHeldRefsEnd = "refs/quorate/held0";

inline bool IsHeldRef(std::string_view name) {
  return name.starts_with(kHeldRefPrefix);
}

// The grace of an object begins with the event that created its reference, and writing the same value again leaves no
// event. So a renewal replaces one of these names with the other.
inline std::array<std::string, 2> HeldRefsOf(const ObjectId& id) {
  const std::string name = std::string(kHeldRefPrefix) + id.ToHex();
  return {name, name + "-again"};
}

}  // namespace quorate::git
