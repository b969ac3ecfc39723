// These functions decide which packs to repack next, and when to renew the multi-pack index. They do no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "objects/internal/files/pack_files.h"

namespace quorate::objects::internal {

// A shared pack below this size is repacked like any other, although each related store then writes its own copy.
inline constexpr std::uint64_t kSharedBytesMin = 32 << 10;

// Returns `packs` without the largest ones that other stores share. Each of those stores would otherwise get a copy of
// its own.
std::vector<PackFile> WithoutShared(std::vector<PackFile> packs);

// Returns the largest unshared pack that is not from small pushes, or nullopt if that pack is too small to matter. The
// repack keeps this pack so that a fork or origin that is copied to the node later can hard-link it. Such a relative
// cannot link a pack with an object that it lacks. Only one pack is kept, because each pack that stays apart may hold
// another copy of the same delta bases.
std::optional<PackFile> FindWorthLinking(const std::vector<PackFile>& all);

// Returns the packs to merge into one. The result is empty if the packs already form a geometric series: each has at
// least twice the weight of the next smaller one, and none came from small pushes. The weight counts objects and bytes.
//
// So a store of weight N has at most log2(N) packs, and an object is rewritten at most as often. Shared packs stay
// outside of the series.
std::vector<PackFile> ChooseRepack(std::vector<PackFile> packs);

// Works like ChooseRepack() for a store whose multi-pack `index` is still good. Replacing an indexed pack means writing
// the index again, at a cost that grows with the store. So the few packs of a large index stay until it is renewed
// anyway.
std::vector<PackFile> ChooseRepackBeside(std::vector<PackFile> packs, const MultiPackIndex& index);

// Returns whether repacking `chosen` now is worth its syncs, and worth writing the same objects again in the next
// repack.
bool IsRepackDue(const std::vector<PackFile>& chosen, const std::vector<PackFile>& all);

// Returns whether `index` names a pack that is not among `packs`, or lacks too many objects. A store with fewer than
// `objects_min` objects needs no index.
bool IsIndexDue(const std::vector<PackFile>& packs, const MultiPackIndex& index,
                std::uint64_t objects_min);

// Returns whether the index is due, and renewing it now costs less than doing without. `clones` is the number of large
// fetches that have walked the objects that the index lacks.
bool DoesIndexPay(const std::vector<PackFile>& packs, const MultiPackIndex& index,
                  std::uint64_t objects_min, std::uint64_t clones);

// Returns the large shared packs among `packs`. The result is empty if an index of those alone would lack too many
// objects.
std::vector<PackFile> ChooseSharedToIndex(const std::vector<PackFile>& packs);

}  // namespace quorate::objects::internal
