// Verifies the digests and links of all files of an archive, including files that a restore would
// skip.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "archive/contents/contents.h"
#include "archive/format/archive_files.h"
#include "base/result.h"

namespace quorate::archive {

struct FileDamage {
  // The message begins with the file's path.
  std::string message;
  // True if the state in `contents` needs the file. Otherwise only earlier moments or deleted
  // repositories need it.
  bool is_needed = false;
};

// Skips the packs and copies of LFS files in `verified`. Fails if the archive cannot be reached. Blocks.
Status CheckFiles(const ArchiveFiles& files, const Contents& contents, const Until& until,
                  std::set<std::string> verified,
                  const std::function<void(const FileDamage&)>& on_damage);

}  // namespace quorate::archive
