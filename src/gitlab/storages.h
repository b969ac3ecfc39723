// The storages of GitLab, as records of the meta partition. A record closes the storage's repositories to other callers.
#pragma once

#include <string>

#include "base/result.h"
#include "cluster/metadata.h"
#include "cluster/repository_manager.h"
#include "env/random.h"

namespace quorate::gitlab {

// Makes the record unless it exists, and returns when this node knows it. Blocks.
//   kConflict      other repositories have names that begin like those of the storage
//   kUnavailable   the cluster has no majority
Status EnsureStorage(const cluster::Metadata& metadata, cluster::RepositoryManager& repositories,
                     env::Random& random, const std::string& storage);

}  // namespace quorate::gitlab
