// Git clients interpret .gitmodules and .gitattributes, so only Git judges their contents. The node
// remembers the files that Git has accepted, for all its stores.
#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "base/result.h"
#include "git/object/object_check.h"
#include "objects/internal/receive/quarantine.h"
#include "objects/internal/receive/warning_lines.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {

// Approvals lists the special files that Git has accepted under one set of fsck levels.
class Approvals {
 public:
  // The arguments outlive the object.
  Approvals(ObjectCache& cache, const git::FsckLevels& levels) : cache_(cache), levels_(levels) {}

  bool Contains(const git::SpecialFile& file) const;
  void Add(const git::SpecialFile& file) const;

 private:
  std::string KeyOf(const git::SpecialFile& file) const;

  ObjectCache& cache_;
  const git::FsckLevels& levels_;
  mutable std::string option_;  // The first KeyOf() sets it.
};

struct UnapprovedFile {
  git::SpecialFile file;
  bool is_blob = false;
};

struct SpecialFilesCheck {
  const git::FsckLevels& levels;
  std::uint64_t object_bytes_max;  // Git reads no larger file.
  std::stop_token cancelled;
  WarningLines& warnings;
};
// Lets `git index-pack --strict` judge `files`, which are in `quarantine` or in the store. Fails with
// kInvalidArgument and Git's words if it refuses one. Blocks.
Status CheckSpecialFiles(StoreContext& context, const Quarantine& quarantine,
                         const std::vector<UnapprovedFile>& files, const SpecialFilesCheck& check);

}  // namespace quorate::objects::internal
