// RepackByCopying() merges packs without a process, by copying their entries with the PackStream of fetches (decision
// 0078).
//
// It compares each copied entry with the CRC-32 in its index, and checks the hash of each object that it compresses
// again. It writes only two scratch files, and syncs nothing. It blocks.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "objects/internal/files/pack_files.h"
#include "objects/repack.h"

namespace quorate::objects::internal {

struct StoreContext;

// Writes SCRATCH-CHECKSUM.pack and .idx, and returns the checksum in hexadecimal. Returns nullopt if the repack would
// need too much memory, so that Git must do it. REQUIRES: the checksums of the indexes were verified.
//   kCorruption          a pack is damaged, which the function also reports to the DamageWatch
//   kCancelled           `request.cancelled` was requested
//   kResourceExhausted   the disk has no room
Result<std::optional<std::string>> RepackByCopying(StoreContext& context,
                                                   std::vector<PackFile> packs,
                                                   const RepackRequest& request,
                                                   const std::string& scratch);

}  // namespace quorate::objects::internal
