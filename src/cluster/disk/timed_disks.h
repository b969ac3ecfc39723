// These wrappers of a file system and of a store report their writes and syncs to DiskTimes.
// Otherwise they behave like the objects that they wrap.
#pragma once

#include <memory>

#include "cluster/disk/disk_times.h"
#include "env/file_system.h"
#include "kv/store.h"

namespace quorate::cluster {

// `below` outlives the result.
std::unique_ptr<env::FileSystem> TimeFiles(env::FileSystem& below,
                                           std::shared_ptr<DiskTimes> times);
std::unique_ptr<kv::Store> TimeStore(std::unique_ptr<kv::Store> below,
                                     std::shared_ptr<DiskTimes> times);

}  // namespace quorate::cluster
