// StoredVersions reads the objects of the store that a received pack builds on or brings again.
//
// Safe from any thread; calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/result.h"
#include "git/pack/content_memory.h"
#include "git/pack/pack_scan.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {

class StoredVersions {
 public:
  // The references outlive the object. `memory` holds the objects that it reads.
  StoredVersions(StoreContext& context, const git::PackLimits& limits,
                 const git::ContentMemory& memory);

  // Returns false if the store lacks the object. It usually needs no system call.
  bool MayHave(const git::ObjectId& id) const;
  // Returns an object without hashing it, or nullopt if the store lacks it.
  Result<std::optional<SharedObject>> Find(const git::ObjectId& id) const;

  // Like Git, these functions refuse an object whose id the store has with another content. That
  // would be a collision of a kind that the hash does not detect.
  Status Compare(const git::ObjectId& id, git::ObjectType type, std::string_view content) const;
  // `stream` is a zlib stream of `size` bytes of a blob.
  Status CompareStream(const git::ObjectId& id, std::string_view stream, std::uint64_t size) const;

 private:
  StoreContext& context_;
  const git::PackLimits& limits_;
  const git::ContentMemory& memory_;
  bool may_have_loose_ = false;
};

}  // namespace quorate::objects::internal
