// Reads whole objects in tests.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <utility>

#include "objects/object_store.h"

namespace quorate::objects {

// Works like ObjectStore::Find() without a limit, but fails with kNotFound if the object does not exist.
inline Result<git::Object> ReadObject(ObjectStore& store, const git::ObjectId& id) {
  std::optional<git::Object> object =
      QUORATE_TRY(store.Find(id, std::numeric_limits<std::uint64_t>::max()));
  if (!object) {
    return Error(Code::kNotFound, "object " + id.ToHex() + " does not exist");
  }
  return *std::move(object);
}

}  // namespace quorate::objects
