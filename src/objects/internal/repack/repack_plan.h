// Which packs to join next. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "objects/internal/files/pack_files.h"

namespace quorate::objects::internal {

// Each repository of a family may write so much of a shared pack again.
inline constexpr std::uint64_t kSharedBytesMin = 32 << 10;

// Leaves out the largest packs that other stores share. Each of those stores would otherwise get a copy of its own.
std::vector<PackFile> WithoutShared(std::vector<PackFile> packs);

// The pack whose join would cost a relative that comes later most: that can link no pack with an object that it lacks.
// Only one, because each pack that stays apart may hold another copy of the same delta bases.
std::optional<PackFile> FindWorthLinking(const std::vector<PackFile>& all);

// Returns the packs to join into one, or nothing if the packs are few already: then each has at
// least twice the weight of the next smaller one, and none came from small pushes. The weight counts objects and bytes.
//
// So a store of weight N has at most log2(N) packs, and an object is rewritten at most as often. Shared packs stay
// outside of the series.
std::vector<PackFile> ChooseRepack(std::vector<PackFile> packs);

// The same for a store whose `index` is still good. Replacing one of its packs means writing it again, which costs
// by the size of the store. So the few packs of a large index stay until it is renewed anyway.
std::vector<PackFile> ChooseRepackBeside(std::vector<PackFile> packs, const MultiPackIndex& index);

// Whether joining `chosen` now pays for its syncs, and for writing the same objects again in the next join.
bool IsRepackDue(const std::vector<PackFile>& chosen, const std::vector<PackFile>& all);

// Whether `index` names a pack that is not among `packs`, or lacks too much. Fewer than `objects_min` need none.
bool IsIndexDue(const std::vector<PackFile>& packs, const MultiPackIndex& index,
                std::uint64_t objects_min);

// Whether the index is due, and renewing it now costs less than its lack. `clones` have walked what it lacks.
bool DoesIndexPay(const std::vector<PackFile>& packs, const MultiPackIndex& index,
                  std::uint64_t objects_min, std::uint64_t clones);

// The large shared ones among `packs`. None if an index of those alone would lack too many objects.
std::vector<PackFile> ChooseSharedToIndex(const std::vector<PackFile>& packs);

}  // namespace quorate::objects::internal
