// IndexWithoutRepeats() lets the store accept packs that have an object twice.
//
// Git servers accept such packs, but `git index-pack --strict` refuses them after all other checks.
// This function writes the pack again with each object once, and checks the result.
#pragma once

#include <memory>
#include <stop_token>

#include "base/result.h"
#include "objects/internal/receive/index_pack.h"

namespace quorate::objects::internal {

// `refused` is a pack for which holds_repeats() is true. The returned one has passed Finish(). The
// other arguments are those of IndexPack::Start().
Result<std::unique_ptr<IndexPack>> IndexWithoutRepeats(
    StoreContext& context, const IndexPack& refused, std::uint32_t objects,
    IndexPack::OnProgress on_progress, std::stop_token cancelled, const git::FsckLevels& levels);

}  // namespace quorate::objects::internal
