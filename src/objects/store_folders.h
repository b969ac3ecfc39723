// CheckFolders() finds a folder of a store that cannot be listed. The files in such a folder may still open, but
// pruning and copies fail.
#pragma once

#include <string>

#include "base/result.h"
#include "env/file_system.h"

namespace quorate::objects {

// Lists the permanent folders of the store at `root`, and returns the first error. An absent folder is not an error.
// Blocks.
Status CheckFolders(env::FileSystem& files, const std::string& root);

}  // namespace quorate::objects
