// ObjectHead holds the facts that a look-up reports about an object without reading its content.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "git/object/object.h"
#include "git/object/object_id.h"

namespace quorate::objects::internal {

struct ObjectHead {
  git::ObjectType type;
  std::uint64_t size = 0;
  // If the object is stored as a delta, `deltas` is the length of its chain, and `base_size` is the size of the whole
  // object at the end of the chain.
  std::size_t deltas = 0;
  std::uint64_t base_size = 0;
};

inline Error ObjectTooLarge(const git::ObjectId& id, std::uint64_t size_max) {
  return {Code::kResourceExhausted,
          "object " + id.ToHex() + " has more than " + std::to_string(size_max) + " bytes"};
}

}  // namespace quorate::objects::internal
