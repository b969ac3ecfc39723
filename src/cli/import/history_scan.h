// Walks the whole history of a source once. That finds its LFS pointers, and the references whose history is broken.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/import/git_folder.h"
#include "cli/import/listing.h"

namespace quorate::cli {

struct LfsFile {
  std::string id;  // Hexadecimal.
  std::uint64_t size = 0;
  std::string path;  // Of one pointer to it.
};

struct HistoryScan {
  std::vector<LfsFile> lfs_files{};  // Each one once.
  bool had_lfs_config = false;       // Some commit has a file .lfsconfig.
};

// Skips the references of `listing` whose history lacks objects.
Result<HistoryScan> ScanHistory(const GitFolder& folder, RefListing& listing);

}  // namespace quorate::cli
