// Finds an LFS file in the stores of related repositories on this node.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "env/file_system.h"
#include "env/random.h"
#include "objects/lfs_store.h"

namespace quorate::objects {

struct LfsRelatives {
  const std::vector<std::string>& roots;
  env::FileSystem& files;
  env::Random& random;
  std::function<Status(std::size_t)> on_bytes;  // As for LfsStore::Check().
};

// Calls `take` with each store that has the file intact, until a call succeeds. Returns whether one has. Blocks.
bool TakeFromRelative(const LfsRelatives& relatives, const Sha256Digest& id,
                      const std::function<Status(const LfsStore&)>& take);

}  // namespace quorate::objects
