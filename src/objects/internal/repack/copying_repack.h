// Joins packs without a process, by copying their entries with the PackStream of fetches (decision 0078).
//
// Each copied entry is compared with the CRC-32 in its index, and each object that is compressed again with its name.
// It writes only two scratch files, and syncs nothing. Blocks.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "objects/internal/files/pack_files.h"
#include "objects/repack.h"

namespace quorate::objects::internal {

struct StoreContext;

// Writes SCRATCH-CHECKSUM.pack and .idx, and returns the checksum in hexadecimal. Returns nothing if the join would need
// too much memory, so that Git must do it. REQUIRES: the checksums of the indexes were verified.
// kCorruption, which it reports; kCancelled; kResourceExhausted: the disk has no room.
Result<std::optional<std::string>> RepackByCopying(StoreContext& context,
                                                   std::vector<PackFile> packs,
                                                   const RepackRequest& request,
                                                   const std::string& scratch);

}  // namespace quorate::objects::internal
