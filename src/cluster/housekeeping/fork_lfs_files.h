// Gives a new fork the LFS files that its references need.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/digest.h"
#include "base/result.h"
#include "cluster/common/repository.h"
#include "cluster/housekeeping/object_tasks.h"
#include "env/wall_clock.h"
#include "txn/snapshot.h"

namespace quorate::cluster {

// `forked` is the origin's state from which the fork has its references. The members link the files, and ordinary
// entries add them. The fork gets no other file, and no lock. Blocks.
//   kUnavailable   a file was removed meanwhile; try again
Status ForkLfsFiles(ObjectTasks& tasks, Repository& origin, const txn::Snapshot& forked,
                    Repository& fork, const ForkOptions& options, const env::WallClock& clock);

// Works like ForkLfsFiles(), but links the files of `origin` that `sizes` lists, whether or not the
// references need them.
Status LinkLfsFiles(ObjectTasks& tasks, Repository& origin,
                    const std::map<Sha256Digest, std::uint64_t>& sizes, Repository& fork,
                    const std::string& actor, const env::WallClock& clock);

}  // namespace quorate::cluster
