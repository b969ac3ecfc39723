// The last step of a purge on one replica: no push, copy or repair beside it may leave the bytes on the disk.
#pragma once

#include <stop_token>

#include "base/result.h"
#include "cluster/partition/partition.h"
#include "env/file_system.h"

namespace quorate::cluster {

// Removes the packs of refused pushes and purged LFS files that have arrived late, and waits some seconds for transfers
// that may have purged bytes. kDeadlineExceeded names a file that is still there. Blocks.
Status EraseUnsettledCopies(Partition& partition, env::FileSystem& files,
                            const std::stop_token& cancelled);

}  // namespace quorate::cluster
