// UnsyncedPacks: packs that this node wrote and did not sync before it stopped.
//
// A power cut may have torn them. The log has all their objects, and a start installs these again.
// Until this is done the files only have other names, "<name>.unsynced", which no reader looks for, so
// that they can be rescued by hand if the log turns out to be damaged. One thread at a time.
#pragma once

#include <set>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "env/file_system.h"

namespace quorate::objects::internal {

class UnsyncedPacks {
 public:
  // `packs` is the directory of the packs. `files` outlives it.
  UnsyncedPacks(std::string packs, env::FileSystem& files)
      : packs_(std::move(packs)), files_(files) {}

  // Renames the packs that have objects of entries after `durable`. Nobody reads the store yet.
  Status SetAside(Lsn durable);
  // Removes what SetAside() found: the objects are in other files, or in memory.
  Status Remove();

 private:
  const std::string packs_;
  env::FileSystem& files_;
  std::set<std::string> set_aside_;  // File names.
};

}  // namespace quorate::objects::internal
