#include "objects/lfs_relatives.h"

#include <filesystem>
#include <system_error>

namespace quorate::objects {

bool TakeFromRelative(const LfsRelatives& relatives, const Sha256Digest& id,
                      const std::function<Status(const LfsStore&)>& take) {
  std::string rejected;  // Most relatives have further names of one file, which may be large.
  for (const std::string& root : relatives.roots) {
    const LfsStore relative(root, relatives.files, relatives.random, 0);
    const std::string path = relative.PathOf(id);
    std::error_code missing;
    if (!relatives.files.Exists(path) || std::filesystem::equivalent(path, rejected, missing)) {
      continue;
    }
    if (relative.Check(id, relatives.on_bytes) && take(relative)) {
      return true;
    }
    rejected = path;
  }
  return false;
}

}  // namespace quorate::objects
