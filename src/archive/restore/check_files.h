// Reads all files of an archive against their digests and their links, also those that a restore passes by.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "archive/contents/contents.h"
#include "archive/format/archive_files.h"
#include "base/result.h"

namespace quorate::archive {

struct FileDamage {
  std::string message;  // Begins with the path.
  // The file leads to the state in `contents`. Otherwise only earlier moments or deleted repositories need it.
  bool is_needed = false;
};

// Skips the packs and copies of LFS files in `verified`. Fails if the archive cannot be reached. Blocks.
Status CheckFiles(const ArchiveFiles& files, const Contents& contents, const Until& until,
                  std::set<std::string> verified,
                  const std::function<void(const FileDamage&)>& on_damage);

}  // namespace quorate::archive
