// Guesses whether a program has written a file.
#pragma once

#include <cstddef>
#include <string_view>

namespace quorate::query {

inline constexpr std::size_t kGeneratedProbeBytes = 2048;

// `start` is the beginning of the content, or empty.
bool LooksGenerated(std::string_view path, std::string_view start);

}  // namespace quorate::query
