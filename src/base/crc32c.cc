#include "base/crc32c.h"

#include <isa-l/crc.h>

#include <cstddef>
#include <limits>

namespace quorate {

// ISA-L takes the length as an int, does not write to the buffer, and leaves both inversions to its caller.
std::uint32_t Crc32c(std::string_view bytes, std::uint32_t before) {
  constexpr std::size_t kPieceBytesMax = std::numeric_limits<int>::max();
  std::uint32_t state = ~before;
  while (!bytes.empty()) {
    const std::string_view piece = bytes.substr(0, kPieceBytesMax);
    state = crc32_iscsi(reinterpret_cast<unsigned char*>(const_cast<char*>(piece.data())),
                        static_cast<int>(piece.size()), state);
    bytes.remove_prefix(piece.size());
  }
  return ~state;
}

}  // namespace quorate
