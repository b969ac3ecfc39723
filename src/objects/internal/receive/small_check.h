// CheckSmallPack() checks a pack that is small enough to be unpacked in memory.
#pragma once

#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/object_check.h"
#include "git/pack/pack_reader.h"
#include "objects/internal/store/store_context.h"
#include "objects/object_store.h"

namespace quorate::objects::internal {

struct SmallPackObjects {
  std::vector<git::UnpackedObject> objects;
  std::vector<git::SpecialFile> special_files;  // Files such as .gitmodules, which Git must check.
  std::vector<std::string> warnings;            // See CheckedObject.
  std::vector<git::ObjectId> bases;  // The objects of the store on which the pack's deltas build.
};

// Returns a function that finds delta bases in the store.
git::FindBase StoreBases(ObjectReader& reader);
// Works like StoreBases(), but also finds bases that were dropped since. Use it for a pack from the log.
git::FindBase BasesForRedo(ObjectReader& reader);

// Unpacks and checks a pack. Each object must be well-formed according to `levels`. Each object
// that it refers to must be in the pack, in the store or `pending` (PackReceiver::BuildOn()), and have the right
// type. Fails like ReadPack(); kResourceExhausted means that Git must judge the pack. The caller limits the number
// of objects. `bases` gets the content of SmallPackObjects::bases, which completes a thin pack.
Result<SmallPackObjects> CheckSmallPack(StoreContext& context, const git::FsckLevels& levels,
                                        std::string_view pack,
                                        const PackReceiver::FindPending& pending,
                                        std::vector<git::UnpackedObject>* bases = nullptr);

// Returns whether Git has accepted all these files under these names and fsck levels, in any store of the node.
bool IsApproved(ObjectCache& cache, const std::vector<git::SpecialFile>& files,
                const git::FsckLevels& levels);
void Approve(ObjectCache& cache, const std::vector<git::SpecialFile>& files,
             const git::FsckLevels& levels);

}  // namespace quorate::objects::internal
