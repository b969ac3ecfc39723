#include "git/pack/chunk_table.h"

#include "base/bytes.h"

namespace quorate::git {

std::optional<Chunk> FindChunk(std::string_view table, std::string_view id) {
  for (; table.size() >= 2 * kChunkRowBytes; table.remove_prefix(kChunkRowBytes)) {
    const Chunk chunk{ReadBigEndian64(table.substr(4)),
                      ReadBigEndian64(table.substr(kChunkRowBytes + 4))};
    if (table.starts_with(id) && chunk.begin <= chunk.end) {
      return chunk;
    }
  }
  return std::nullopt;
}

}  // namespace quorate::git
