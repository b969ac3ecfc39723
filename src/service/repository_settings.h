// Reads the settings of a repository from a snapshot.
#pragma once

#include "base/ids.h"
#include "base/result.h"
#include "git/repository_settings.h"
#include "txn/snapshot.h"

namespace quorate::service {

// One short scan of the store, which takes a few microseconds. It blocks if the store must read the
// disk. All repositories without a configuration share one value. kCorruption: a record cannot be
// read.
Result<git::SharedSettings> ReadSettings(const txn::Snapshot& snapshot, RepositoryId repository);

}  // namespace quorate::service
