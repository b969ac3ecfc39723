// UnsyncedPacks hides and then removes the packs that this node wrote and did not sync before it stopped.
//
// A power cut may have torn these packs. The log has all their objects, and the redo installs them again. Until then the
// files are only renamed to "<name>.unsynced", which no reader looks for. So an operator can rescue them if the log
// turns out to be damaged. A pack's name shows its newest entry (pack_names.h). One thread at a time may use the class.
#pragma once

#include <set>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "env/file_system.h"

namespace quorate::objects::internal {

class UnsyncedPacks {
 public:
  // `packs` is the directory of the packs. `files` must outlive this object.
  UnsyncedPacks(std::string packs, env::FileSystem& files)
      : packs_(std::move(packs)), files_(files) {}

  // Renames the packs that have objects of log entries after `durable`. Call it before any reader uses the store.
  Status SetAside(Lsn durable);
  // Removes the packs that SetAside() found. Call it once their objects are in other files, or in memory.
  Status Remove();

 private:
  const std::string packs_;
  env::FileSystem& files_;
  std::set<std::string> set_aside_;  // The names of the hidden files.
};

}  // namespace quorate::objects::internal
