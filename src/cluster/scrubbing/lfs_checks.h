// These functions are the part of `repo fsck` that checks LFS files. Both block, and do nothing in
// a repository that never had an LFS file. An error means that the check could not be made.
#pragma once

#include "base/result.h"
#include "cluster/common/repository.h"
#include "objects/fsck.h"

namespace quorate::cluster {

// Hashes each file of this replica, and replaces a damaged one from another replica. Adds to `report` the files that
// stay damaged.
Status CheckLfsFiles(Repository& repository, const CheckOptions& options,
                     objects::FsckReport& report);

// Counts the files, and lists the pointers that have no file. The result is the same on all
// replicas.
Status FindLostLfsFiles(Repository& repository, const CheckOptions& options, CheckReport& report);

}  // namespace quorate::cluster
