// This file defines the interfaces for finding LFS pointers among the objects of a store.
#pragma once

#include <functional>
#include <set>
#include <string_view>

#include "base/digest.h"
#include "base/result.h"
#include "git/object/lfs_pointer.h"
#include "git/object/object_id.h"

namespace quorate::objects {

// UnusedLfsFiles finds the LFS files that no blob of a store points to. Unreachable blobs count as well.
//
// One thread at a time may use it, and calls block. The store must outlive it. If the result decides a removal, the
// store must not be repacked meanwhile.
class UnusedLfsFiles {
 public:
  virtual ~UnusedLfsFiles() = default;

  // Removes from `ids` each file that a blob points to. Reads only the objects that were installed since the last call.
  // Fails with kCorruption if an object cannot be read, because that object may be a pointer.
  virtual Status Narrow(std::set<Sha256Digest>& ids) = 0;
};

// This callback receives an LFS pointer and its blob. `path` is one of the paths at which the history has the blob.
using OnLfsPointer = std::function<Status(const git::LfsPointer& pointer, const git::ObjectId& blob,
                                          std::string_view path)>;

using OnLfsPointerBlob =
    std::function<Status(const git::LfsPointer& pointer, const git::ObjectId& blob)>;

}  // namespace quorate::objects
