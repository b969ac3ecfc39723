// AddVersionDeltas() turns the whole trees and blobs of a repack into deltas on their former or next versions (decision
// 0078).
//
// It looks only at packs that have not been repacked yet, so each pair of versions gets only one attempt. If the
// repacked packs lack a former version, it adds that version, as when a thin pack is completed. A later repack drops
// that second copy.
#pragma once

#include <stop_token>

#include "base/result.h"
#include "objects/fetch_source.h"
#include "objects/internal/repack/repack_entries.h"

namespace quorate::objects::internal {

// `source` must have all packs of the store. The function reports damage, and continues without the affected delta. It
// blocks, and fails with kCancelled after a stop request.
Status AddVersionDeltas(StoreContext& context, FetchSource& source, RepackEntries& entries,
                        const std::stop_token& cancelled);

}  // namespace quorate::objects::internal
