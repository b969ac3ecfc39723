// These functions build pack entries whose numbers have needless bytes. Git never writes such entries, but `git
// index-pack` accepts them.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "git/object/object_id.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_writer.h"
#include "git/pack/zlib.h"

namespace quorate::objects {

// Continues a number of 7-bit groups with zeros, up to a length of `bytes`.
inline std::string PaddedNumber(std::string number, std::size_t bytes) {
  while (number.size() < bytes) {
    number.back() = static_cast<char>(number.back() | 0x80);
    number += '\0';
  }
  return number;
}

inline std::string PaddedBlobEntry(std::string_view content, std::size_t head_bytes) {
  return PaddedNumber(git::EntryHead(3, content.size()), head_bytes) + git::Deflate(content);
}

inline std::string RawDeltaEntry(const git::ObjectId& base, std::string_view delta,
                                 std::size_t head_bytes = 1) {
  return PaddedNumber(git::EntryHead(git::kReferenceDelta, delta.size()), head_bytes) +
         std::string(base.raw()) + git::Deflate(delta);
}

}  // namespace quorate::objects
