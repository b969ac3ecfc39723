// `quorate restore`, `quorate backup ...`: what is done with an archive alone.
#pragma once

#include <cstdint>
#include <string>

#include "archive/archive_files.h"
#include "base/result.h"

namespace quorate::server {

struct RestoreArguments {
  archive::ArchivePlace archive;
  std::string data;
  std::string until;       // Empty: everything.
  std::string repository;  // Empty: all.
  std::uint64_t lsn = 0;   // 0: no limit.
};

// Founds a data directory from an archive. Goes on after a repository that is damaged, keeps what precedes the
// damage, and then fails with kCorruption.
Status Restore(const RestoreArguments& arguments);
// Does the same in a scratch directory, `data`, which is removed. Empty: a temporary one.
Status BackupVerify(const RestoreArguments& arguments);
// What an archive has.
Status BackupList(const RestoreArguments& arguments);

}  // namespace quorate::server
