// What a look-up reports of an object without reading its content.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "git/object.h"
#include "git/object_id.h"

namespace quorate::git::internal {

struct ObjectHead {
  ObjectType type;
  std::uint64_t size = 0;
};

inline Error ObjectTooLarge(const ObjectId& id, std::uint64_t size_max) {
  return {Code::kResourceExhausted,
          "object " + id.ToHex() + " has more than " + std::to_string(size_max) + " bytes"};
}

}  // namespace quorate::git::internal
