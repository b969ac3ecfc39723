// These functions keep, read and copy side packs: the large packs that are stored beside the log, and that other nodes
// copy.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "objects/object_store.h"

namespace quorate::objects::internal {

struct StoreContext;

// Moves the synced files of a pack to staged/, and makes their names durable.
Status PlaceStaged(StoreContext& context, const Sha256Digest& digest, const std::string& pack,
                   const std::string& index);

// These functions implement the ObjectStore methods for packs of objects, as opposed to LFS files. CopySidePack() does
// not check whether the store already has the pack.
bool KeepSidePack(StoreContext& context, const NamedPack& pack);
Result<std::string> ReadSidePack(const StoreContext& context, const Sha256Digest& digest,
                                 PackPart part, std::uint64_t offset, std::size_t size_max);
Status CopySidePack(StoreContext& context, const NamedPack& pack, const ReadPiece& read);
Result<std::vector<StoredFile>> ListObjectFiles(const StoreContext& context);

}  // namespace quorate::objects::internal
