// PackLayout computes an order of objects that lets clones copy long runs of pack entries.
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

  // Adds the objects of the pack at `path`, which has no suffix. Fails with kCorruption if its index cannot be read.
  Status AddPack(const std::string& path, const NameSet& except);

  // Returns whether the types alternate so often that the better order is worth writing the objects again.
  bool IsScattered() const;
  // Returns whether small trees and blobs without a delta take most of the bytes. Otherwise deltas between them could
  // not halve the packs.
  bool MayLackDeltas() const;
  // Returns the object ids in the new order, as input for `git pack-objects`.
  std::string ListNames() const;

 private:
  const git::ObjectFormat format_;
  std::array<std::string, 4> names_;  // The raw object ids of each type.
  std::uint64_t runs_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t whole_bytes_ = 0;
};

// Returns whether the pack at `path`, which has no suffix, stores a file of more than `bytes` as a delta. It looks only
// into a pack that has an entry of half that size. Fails with kCorruption if the index cannot be read.
Result<bool> HasDeltaOfLargeFile(git::ObjectFormat format, const std::string& path,
                                 std::uint64_t bytes);

}  // namespace quorate::objects::internal
