// CheckSmallPack() checks a pack that is small enough to be unpacked in memory.
#pragma once

#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/fsck_levels.h"
#include "git/pack/pack_reader.h"
#include "objects/internal/receive/warning_lines.h"
#include "objects/internal/store/store_context.h"
#include "objects/object_store.h"

namespace quorate::objects::internal {

struct SmallPackObjects {
  std::vector<git::UnpackedObject> objects;
  std::vector<git::ObjectId> bases;  // The objects of the store on which the pack's deltas build.
};

// Returns a function that finds delta bases in the store, even if they were dropped since. Use it for a pack from the log.
git::FindBase BasesForRedo(ObjectReader& reader);

// Unpacks a pack, and checks it with PackCheck. Fails like ReadPack(); kResourceExhausted means that the pack needs a
// quarantine. The caller limits the number of objects.
Result<SmallPackObjects> CheckSmallPack(StoreContext& context, const git::FsckLevels& levels,
                                        std::string_view pack,
                                        const PackReceiver::FindPending& pending,
                                        WarningLines& warnings);

}  // namespace quorate::objects::internal
