// Names the LFS locks of a source. An import cannot take them, because their owners are users of the other server.
#pragma once

#include <vector>

#include "cli/import/report.h"
#include "cli/import/source.h"

namespace quorate::cli {

// Asks the LFS servers of a source that uses LFS. Returns one omission for each lock, and one for each server that
// fails to list its locks. Blocks.
std::vector<Omission> ListSourceLocks(const ImportSource& source);

}  // namespace quorate::cli
