// PackAssembler writes a pack and its index (version 2) in memory, from objects whose ids and compressed bytes are
// known. It neither compresses nor hashes an object.
//
// One thread at a time may use it. See docs/formats/objects.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "git/object/object.h"
#include "git/object/object_id.h"
#include "git/pack/pack_indexing.h"

namespace quorate::objects::internal {

class PackAssembler {
 public:
  explicit PackAssembler(git::ObjectFormat format);

  // These functions add an object, and each object may be added only once. `stream` is a zlib stream that inflates to
  // `size` bytes. It holds the content of the object, or a delta on `base`, which must have been added before.
  void AddWhole(const git::ObjectId& id, git::ObjectType type, std::uint64_t size,
                std::string_view stream);
  void AddDelta(const git::ObjectId& id, const git::ObjectId& base, std::uint64_t size,
                std::string_view stream);

  bool Contains(const git::ObjectId& id) const { return entries_.contains(id); }
  std::size_t objects() const { return entries_.size(); }
  std::size_t bytes() const { return pack_.size(); }

  struct Files {
    std::string pack;
    std::string index;
    std::string checksum;  // The raw checksum of the pack.
  };
  // Returns the finished files. Call it once.
  Files Finish();

 private:
  void Add(const git::ObjectId& id, std::string_view head, std::string_view stream);

  const git::ObjectFormat format_;
  std::string pack_;
  git::PackIndexEntries entries_;
};

}  // namespace quorate::objects::internal
