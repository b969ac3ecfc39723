// Readers of a store return these types without copying bytes. Each value keeps alive the memory that it points into.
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

// PackedForm is an object in the compressed form in which a pack stores it.
struct PackedForm {
  std::string_view stream{};  // A zlib stream.
  std::uint64_t size = 0;     // The inflated size of `stream`.
  // If `base` is set, `stream` is a delta on that object. Otherwise it is the object's content.
  std::optional<git::ObjectId> base{};
  // If `stream` is in a pack file, `entry` is its whole pack entry, and `crc` is the CRC-32 that the entry must have.
  std::string_view entry{};
  std::uint32_t crc = 0;
  std::shared_ptr<const void> owner{};
};

}  // namespace quorate::objects
