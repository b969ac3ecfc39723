// The table of contents of a multi-pack-index or a commit-graph (gitformat-chunk). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace quorate::git {

// A table has one row for each chunk, and one for the end of the last.
inline constexpr std::size_t kChunkRowBytes = 12;

// Offsets in the file.
struct Chunk {
  std::uint64_t begin = 0;
  std::uint64_t end = 0;  // Not before `begin`.
};
std::optional<Chunk> FindChunk(std::string_view table, std::string_view id);

}  // namespace quorate::git
