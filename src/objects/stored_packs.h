// Judges the packs of a store that is not open.
#pragma once

#include <string>

#include "base/result.h"
#include "env/file_system.h"
#include "objects/object_store.h"

namespace quorate::objects {

// Whether a repack of the store at `root` would join packs or renew their index. Reads the first bytes of each index. Blocks.
Result<bool> GainsByRepack(env::FileSystem& files, const std::string& root,
                           const ObjectStoreOptions& options);

// Whether the store has dropped objects, and a large pack that no other store shares. Reads the same. Blocks.
Result<bool> MayEraseAlone(env::FileSystem& files, const std::string& root);

}  // namespace quorate::objects
