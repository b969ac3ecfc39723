// The LFS pointers among the objects of a store.
#pragma once

#include <functional>
#include <set>
#include <string_view>

#include "base/digest.h"
#include "base/result.h"
#include "git/object/lfs_pointer.h"
#include "git/object/object_id.h"

namespace quorate::objects {

// Finds the LFS files that no blob of a store points to, whether a reference reaches the blob or not.
//
// One thread at a time; calls block. The store outlives it. Before a removal, its packs must not be joined meanwhile.
class UnusedLfsFiles {
 public:
  virtual ~UnusedLfsFiles() = default;

  // Removes from `ids` each file that a blob points to. Reads only the objects that were installed since the last call.
  // kCorruption: an object cannot be read, so it may be a pointer.
  virtual Status Narrow(std::set<Sha256Digest>& ids) = 0;
};

// `path` is one of those at which the history has the blob.
using OnLfsPointer = std::function<Status(const git::LfsPointer& pointer, const git::ObjectId& blob,
                                          std::string_view path)>;

using OnLfsPointerBlob =
    std::function<Status(const git::LfsPointer& pointer, const git::ObjectId& blob)>;

}  // namespace quorate::objects
