// WriteSynced() writes a small file that must never be found half written after a power cut, because a store does not
// open with such a file.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "env/file_system.h"

namespace quorate::objects::internal {

// Replaces the file atomically: after a crash `path` has the old content or the new one. Only one thread at a time may
// write each path.
inline Status WriteSynced(env::FileSystem& files, const std::string& path,
                          std::string_view content) {
  const std::string unfinished = path + ".tmp-new";
  QUORATE_TRY(files.WriteFile(unfinished, content));
  QUORATE_TRY(files.Sync(unfinished));
  return files.Rename(unfinished, path);
}

}  // namespace quorate::objects::internal
