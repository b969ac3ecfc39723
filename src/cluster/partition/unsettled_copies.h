// This is the last step of a purge on one replica. It makes sure that no concurrent push, copy or
// repair leaves the purged bytes on the disk.
#pragma once

#include <stop_token>

#include "base/result.h"
#include "cluster/partition/partition.h"
#include "env/file_system.h"

namespace quorate::cluster {

// Removes the packs of refused pushes and purged LFS files that have arrived late, and waits some
// seconds for transfers that may have purged bytes. Returns kDeadlineExceeded, with the file's
// name, if such a file remains. Blocks.
Status EraseUnsettledCopies(Partition& partition, env::FileSystem& files,
                            const std::stop_token& cancelled);

}  // namespace quorate::cluster
