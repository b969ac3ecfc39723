// A notation for the bytes that a test expects of a message.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/check.h"

namespace quorate {

// `notation` has hexadecimal bytes and quoted texts: "01 ff 'abc'". "11*20" is a byte twenty times, and must be followed
// by a space or the end.
inline std::string PinnedBytes(std::string_view notation) {
  std::string bytes;
  while (!notation.empty()) {
    std::size_t used = 1;
    if (notation.front() == '\'') {
      const std::size_t end = notation.find('\'', 1);
      QUORATE_CHECK(end != std::string_view::npos);
      bytes += notation.substr(1, end - 1);
      used = end + 1;
    } else if (notation.front() == '*') {
      const std::size_t count = std::stoul(std::string(notation.substr(1)), &used);
      bytes.append(count - 1, bytes.back());
      ++used;
    } else if (notation.front() != ' ') {
      used = 2;
      bytes += HexDecode(notation.substr(0, used)).value();
    }
    notation.remove_prefix(used);
  }
  return bytes;
}

}  // namespace quorate
