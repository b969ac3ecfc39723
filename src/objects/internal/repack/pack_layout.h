// PackLayout: an order of objects in which clones copy long runs.
//
// Commits come first, then trees, blobs and tags, so that a filter leaves out one stretch. Objects of
// one type keep their stored order, in which a delta is close to its base. Calls block.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "base/result.h"
#include "git/object/object_id.h"
#include "objects/internal/common/name_set.h"

namespace quorate::objects::internal {

class PackLayout {
 public:
  explicit PackLayout(git::ObjectFormat format) : format_(format) {}

  // Adds the objects of the pack at `path`, which has no suffix. kCorruption: its index cannot be read.
  Status AddPack(const std::string& path, const NameSet& except);

  // Whether the types alternate so often that the order is worth writing the objects again.
  bool IsScattered() const;
  // Whether small trees and files without a delta take most of the bytes. Otherwise deltas between
  // them could not halve the packs.
  bool MayLackDeltas() const;
  // As `git pack-objects` reads them.
  std::string ListNames() const;

 private:
  const git::ObjectFormat format_;
  std::array<std::string, 4> names_;  // Raw, by type.
  std::uint64_t runs_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t whole_bytes_ = 0;
};

// Whether the pack at `path`, which has no suffix, stores a file of more than `bytes` as a delta. It looks only into a pack
// that has an entry of half that size. kCorruption: the index cannot be read.
Result<bool> HasDeltaOfLargeFile(git::ObjectFormat format, const std::string& path,
                                 std::uint64_t bytes);

}  // namespace quorate::objects::internal
