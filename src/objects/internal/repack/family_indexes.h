// These functions give a store hard links to the derived indexes (objects/derived_indexes.h) of a related store, so
// that it need not write its own.
//
// The relatives run meanwhile, and may be damaged. So the files are linked into a scratch folder, and verified there. An
// index is taken only if the store's packs have every object that it names. After a crash the store has the old index or
// the new one.
//
// The functions block, and must be called within IndexGuard::Renew(). `packs` are the packs that may be indexed.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "objects/internal/files/pack_files.h"
#include "objects/repack.h"

namespace quorate::objects::internal {

struct StoreContext;

// Replaces the multi-pack index and its bitmap. Returns false if no relative has an index that covers enough of
// `packs`.
Result<bool> LinkMultiPackIndex(StoreContext& context, const std::vector<PackFile>& packs,
                                const RepackRequest& request, const std::string& scratch);

// Links the first files of a relative's commit-graph chain, if the store has no commit-graph.
Status LinkCommitGraph(StoreContext& context, const std::vector<PackFile>& packs,
                       const RepackRequest& request, const std::string& scratch);

}  // namespace quorate::objects::internal
