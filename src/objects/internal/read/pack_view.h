// PackView reads the objects of one stored pack through its index.
//
// It borrows the bytes of both files and never reads beyond them, whatever they contain. zlib's
// checksum covers each content, but nothing here checks that an object hashes to its name.
//
// Safe from any thread. Damage is reported as kCorruption.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/pack/content_memory.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_index.h"
#include "objects/internal/read/object_head.h"
#include "objects/object_cache.h"
#include "objects/stored_object.h"

namespace quorate::objects::internal {

// Returns the size of the object that an entry of the pack `body` stores. For a delta, it reads the size from the
// compressed data. Fails with kCorruption.
Result<std::uint64_t> SizeOfObject(std::string_view body, const git::PackEntry& entry);

class PackView {
 public:
  PackView(git::ObjectFormat format, const git::PackIndex& index, std::string_view pack,
           ObjectCache& cache);

  const git::NameTable& names() const { return index_.names(); }

  // Returns the type and size of the object at `position` in names().
  Result<ObjectHead> HeadAt(std::uint32_t position) const;
  // Returns the object at `position`. Fails with kResourceExhausted if the object is larger than `size_max`, or if one
  // of its bases is larger than both `size_max` and 512 MiB.
  // `memory` holds the object and the contents on the way to it.
  Result<SharedObject> ObjectAt(std::uint32_t position, std::uint64_t size_max,
                                const git::ContentMemory& memory = {}) const;
  // Returns the stored form of the object at `position`, without an owner. The first call sorts all offsets, and keeps
  // 4 bytes for each object.
  Result<PackedForm> FormAt(std::uint32_t position) const;

 private:
  struct Link {
    std::uint64_t offset;
    git::PackEntry entry;
  };

  Result<Link> LinkAt(std::uint64_t offset) const;
  Result<std::uint64_t> BaseOffset(const git::PackEntry& delta, std::size_t depth) const;
  Result<SharedObject> Resolve(Link link, std::uint64_t bytes_max,
                               const git::ContentMemory& memory) const;
  Result<std::size_t> RankOf(std::uint64_t offset) const;

  const git::ObjectFormat format_;
  const git::PackIndex index_;
  // The bytes of the pack without its checksum. The view is empty if the pack does not belong to the index.
  const std::string_view body_;
  ObjectCache& cache_;
  const std::uint64_t serial_;
  mutable std::once_flag sorted_;
  mutable std::vector<std::uint32_t> by_offset_;  // The positions in names(), sorted by offset.
};

}  // namespace quorate::objects::internal
