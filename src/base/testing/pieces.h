// For fuzzers of incremental parsers, whose result must not depend on how the input arrives.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace quorate {

// Copies, so that AddressSanitizer notices a read beyond the end of a piece.
inline std::vector<std::string> PiecesOf(std::string_view bytes, std::size_t piece_size) {
  std::vector<std::string> pieces;
  for (std::size_t at = 0; at < bytes.size(); at += piece_size) {
    pieces.emplace_back(bytes.substr(at, piece_size));
  }
  return pieces;
}

// Removes the bytes up to `separator` from `input`, and the separator. Returns those bytes.
inline std::string_view TakeUntil(std::string_view& input, char separator) {
  const std::string_view taken = input.substr(0, input.find(separator));
  input.remove_prefix(taken.size() + (taken.size() < input.size() ? 1 : 0));
  return taken;
}

}  // namespace quorate
