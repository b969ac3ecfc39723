// Notices a pack that has gone while its index is still there.
#pragma once

#include <string>

#include "base/result.h"
#include "env/file_system.h"

namespace quorate::git {

// kCorruption names such a pack in the folder `packs`. Upkeep may run meanwhile. Blocks.
Status CheckNoPackIsLost(env::FileSystem& files, const std::string& packs);

}  // namespace quorate::git
