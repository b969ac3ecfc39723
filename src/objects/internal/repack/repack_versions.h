// Gives the whole trees and files of a join a delta on their former or next versions (decision 0078).
//
// It looks only at packs that have not been joined yet, so a pair of versions gets one attempt in its life. A former version that
// the join lacks is added to it, as to a thin pack. A later join drops that second copy.
#pragma once

#include <stop_token>

#include "base/result.h"
#include "objects/fetch_source.h"
#include "objects/internal/repack/repack_entries.h"

namespace quorate::objects::internal {

// `source` has all packs of the store. It reports damage, and goes on without that delta. Blocks. kCancelled.
Status AddVersionDeltas(StoreContext& context, FetchSource& source, RepackEntries& entries,
                        const std::stop_token& cancelled);

}  // namespace quorate::objects::internal
