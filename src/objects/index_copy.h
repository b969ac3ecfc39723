// Gives a new store the derived indexes (derived_indexes.h) of the store whose packs it has got.
// Building them again would cost more than the rest of the copy.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/file_system.h"
#include "git/object/object_id.h"
#include "objects/object_store.h"

namespace quorate::objects {

// An ObjectSource serves the result of OfferIndexes() under this name. It is not among files(),
// because a copy refuses a source with an unknown file.
inline constexpr std::string_view kIndexOffer = "index-offer";

// Returns a heading and the paths of the indexes below the object directory, one on each line. Call
// it after PrepareForGit() and before the packs are listed, so that those have all that the indexes name.
std::string OfferIndexes(ObjectStore& store, env::FileSystem& files);
// The paths in an offer. None if it does not fit this machine.
std::vector<std::string> ListOfferedIndexes(const std::string& offer);
// Whether an offer may have this path.
bool IsOfferableIndex(std::string_view name);

struct IndexCopy {
  std::string offer;
  // Returns the next bytes of an offered file, and none at its end.
  std::function<Result<std::string>(const std::string& name, std::uint64_t offset)> read;
  std::string to;  // An object directory that has all its packs.
  git::ObjectFormat format;
};

// Afterwards the directory has all offered indexes, with verified checksums, or none: housekeeping
// then builds them. Fails only if it cannot remove files. Blocks.
Status CopyIndexes(const IndexCopy& copy, env::FileSystem& files);

}  // namespace quorate::objects
