// What readers of a store return without copying. Each keeps the memory that it points into.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "git/object/object.h"
#include "git/object/object_id.h"

namespace quorate::objects {

struct SharedObject {
  git::ObjectType type = git::ObjectType::kBlob;
  std::string_view content{};
  std::shared_ptr<const void> owner{};
  std::uint64_t work = 0;  // Bytes of bases and deltas that were unpacked for this read.

  static SharedObject Of(git::ObjectType type, std::string content) {
    auto owner = std::make_shared<const std::string>(std::move(content));
    return {.type = type, .content = *owner, .owner = owner};
  }
};

// An object in the form that a pack has.
struct PackedForm {
  std::string_view stream{};            // A zlib stream.
  std::uint64_t size = 0;               // Of what it inflates to: the content, or
  std::optional<git::ObjectId> base{};  // a delta, which applies to this object.
  // If the stream is in a file: its whole entry, and the CRC-32 that the entry must have.
  std::string_view entry{};
  std::uint32_t crc = 0;
  std::shared_ptr<const void> owner{};
};

}  // namespace quorate::objects
