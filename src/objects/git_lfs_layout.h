// This file describes where git-lfs keeps its files in a bare repository. A store has a different layout (lfs_store.h).
#pragma once

#include <string>

#include "base/digest.h"

namespace quorate::objects {

// Returns the path of an LFS file, relative to the root of the repository.
inline std::string NameInGitLfs(const Sha256Digest& id) {
  const std::string hex = id.ToHex();
  return "lfs/objects/" + hex.substr(0, 2) + "/" + hex.substr(2, 2) + "/" + hex;
}

}  // namespace quorate::objects
