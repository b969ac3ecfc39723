// RemoveRepeats() lets the store accept packs that have an object twice. Git servers accept such
// packs, but `git index-pack --strict` and `git fsck` refuse them.
#pragma once

#include <string>

#include "base/result.h"
#include "env/file_system.h"
#include "git/pack/pack_scan.h"

namespace quorate::objects::internal {

// Replaces the complete pack at `path` by one with each object once, and updates the offsets and
// checksums of `pack`, whose deltas are resolved. It copies the compressed bytes. Blocks.
Status RemoveRepeats(env::FileSystem& files, const std::string& path, git::ScannedPack& pack);

}  // namespace quorate::objects::internal
