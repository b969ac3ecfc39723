// The part of `repo fsck` that is about LFS files. Both functions block, and do nothing in a repository that never had
// a file. Their errors mean that the check could not be made.
#pragma once

#include "base/result.h"
#include "cluster/common/repository.h"
#include "objects/fsck.h"

namespace quorate::cluster {

// Hashes each file of this replica, and replaces a damaged one from another replica. Adds to `report` the files that
// stay damaged.
Status CheckLfsFiles(Repository& repository, const CheckOptions& options,
                     objects::FsckReport& report);

// Counts the files, and lists the pointers that have none. All replicas agree on that.
Status FindLostLfsFiles(Repository& repository, const CheckOptions& options, CheckReport& report);

}  // namespace quorate::cluster
