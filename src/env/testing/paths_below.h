// Lists a folder that a running server changes. A recursive_directory_iterator fails if a subfolder vanishes.
#pragma once

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <vector>

#include "base/check.h"

namespace quorate::env {

// All files and folders at any depth, in order. Only those that come or go meanwhile may be missing.
inline std::vector<std::filesystem::path> PathsBelow(const std::filesystem::path& top) {
  std::vector<std::filesystem::path> paths;
  for (std::vector folders{top}; !folders.empty();) {
    std::error_code error;
    std::filesystem::directory_iterator entry(folders.back(), error);
    folders.pop_back();
    for (; !error && entry != end(entry); entry.increment(error)) {
      paths.push_back(entry->path());
      if (std::error_code gone; !entry->is_symlink(gone) && entry->is_directory(gone)) {
        folders.push_back(entry->path());
      }
    }
    QUORATE_CHECK(!error || error == std::errc::no_such_file_or_directory);
  }
  std::ranges::sort(paths);
  return paths;
}

}  // namespace quorate::env
