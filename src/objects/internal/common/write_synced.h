// A small file that must never be found half written after a power cut: a store does not open without it.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "env/file_system.h"

namespace quorate::objects::internal {

// After a crash there is the old file or the new one. One thread at a time for each path.
inline Status WriteSynced(env::FileSystem& files, const std::string& path,
                          std::string_view content) {
  const std::string unfinished = path + ".tmp-new";
  QUORATE_TRY(files.WriteFile(unfinished, content));
  QUORATE_TRY(files.Sync(unfinished));
  return files.Rename(unfinished, path);
}

}  // namespace quorate::objects::internal
