// These functions decide from the files alone whether a store that is not open needs a repack.
#pragma once

#include <string>

#include "base/result.h"
#include "env/file_system.h"
#include "objects/object_store.h"

namespace quorate::objects {

// Returns whether a repack of the store at `root` would merge packs or renew their multi-pack index. Reads the first
// bytes of each index. Blocks.
Result<bool> GainsByRepack(env::FileSystem& files, const std::string& root,
                           const ObjectStoreOptions& options);

// Returns whether the store has dropped objects, and a large pack that no other store shares. Reads the first bytes of
// each index. Blocks.
Result<bool> MayEraseAlone(env::FileSystem& files, const std::string& root);

}  // namespace quorate::objects
