// These functions do the work of `git index-pack` without a process, for a middle or large pack that fits into memory.
//
// These functions refuse nothing. If they return no pack, for whatever reason, the caller passes the bytes to Git, which
// decides and names the cause. They block, and keep no object in memory afterwards.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "git/object/object_check.h"
#include "objects/internal/receive/index_pack.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {

// Returns whether a pack of this size is worth an attempt in process.
bool MayIndexInProcess(const StoreContext& context, std::uint32_t objects, std::uint64_t bytes);

struct IndexedInProcess {
  std::unique_ptr<IndexPack> pack{};
  std::vector<std::string> warnings{};
  // If `pack` is null, these are the special files that only Git can check.
  std::vector<git::SpecialFile> unapproved{};
};

// Checks the pack of a push with CheckSmallPack(), and indexes it.
IndexedInProcess CheckAndIndex(StoreContext& context, const git::FsckLevels& levels,
                               std::string_view pack);

// Indexes a complete pack from the log. Like IndexPack::Checks::kNone, it does not read the store.
std::unique_ptr<IndexPack> IndexLogged(StoreContext& context, const PackRecord& record);

}  // namespace quorate::objects::internal
