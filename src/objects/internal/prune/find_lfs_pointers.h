// These functions read the LFS pointers among the objects of a store. They implement the ObjectStore methods of the
// same names.
#pragma once

#include <memory>
#include <optional>
#include <stop_token>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "objects/lfs_pointers.h"

namespace quorate::objects {

namespace internal {

struct StoreContext;

// Returns the pointer, or nullopt if the object is not an LFS pointer. Fails with kCorruption if the object cannot be
// read.
Result<std::optional<git::LfsPointer>> ReadLfsPointer(StoreContext& context,
                                                      const git::ObjectId& id);

std::unique_ptr<UnusedLfsFiles> NewUnusedLfsFiles(StoreContext& context, std::stop_token cancelled);
Status ForEachLfsPointer(StoreContext& context, const std::vector<git::ObjectId>& tips,
                         const OnLfsPointer& visit, const std::stop_token& cancelled);
Status ForEachLfsPointerAmong(StoreContext& context, std::string_view names,
                              const OnLfsPointerBlob& visit, const std::stop_token& cancelled);

}  // namespace internal

}  // namespace quorate::objects
