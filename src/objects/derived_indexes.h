// Derived indexes are the files that Git keeps over all packs of a store: the multi-pack index, the reachability bitmap
// and the commit-graph.
//
// They only save time, and housekeeping can rebuild them from the packs. Git reads them without verifying their checksums, so
// one flipped bit can hide objects from it.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "env/file_system.h"

namespace quorate::objects {

// Returns the paths of the derived indexes in the object directory `objects`. Each file ends with its checksum. A path
// that the chain of commit-graphs names need not exist. Blocks.
Result<std::vector<std::string>> ListDerivedIndexes(env::FileSystem& files,
                                                    const std::string& objects);

}  // namespace quorate::objects
