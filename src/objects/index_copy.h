// These functions give a new store the derived indexes (derived_indexes.h) of the store whose packs it has copied.
// Building the indexes again would cost more than the rest of the copy.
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

// Returns an offer: a heading and the paths of the indexes below the object directory, one on each line. Call it after
// PrepareForGit() and before listing the packs, so that the listed packs have every object that the indexes name.
std::string OfferIndexes(ObjectStore& store, env::FileSystem& files);
// Returns the paths in an offer, or an empty list if the offered indexes do not fit this machine.
std::vector<std::string> ListOfferedIndexes(const std::string& offer);
// Returns whether `name` is a path that an offer may contain.
bool IsOfferableIndex(std::string_view name);

struct IndexCopy {
  std::string offer;
  // Returns the next bytes of an offered file, or an empty string at its end.
  std::function<Result<std::string>(const std::string& name, std::uint64_t offset)> read;
  std::string to;  // The destination, an object directory that already has all its packs.
  git::ObjectFormat format;
};

// Copies the offered indexes. Afterwards the destination has either all of them, with verified checksums, or none, in
// which case housekeeping builds them. Fails only if it cannot remove files. Blocks.
Status CopyIndexes(const IndexCopy& copy, env::FileSystem& files);

}  // namespace quorate::objects
