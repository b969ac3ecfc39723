// The storages of GitLab, as records of the meta partition. A record closes the storage's repositories to other callers.
#pragma once

#include <string>

#include "base/result.h"
#include "cluster/node.h"
#include "env/random.h"

namespace quorate::gitlab {

// Makes the record unless it exists, and returns when this node knows it. Blocks.
//   kConflict      other repositories have names that begin like those of the storage
//   kUnavailable   the cluster has no majority
Status EnsureStorage(cluster::Node& node, env::Random& random, const std::string& storage);

}  // namespace quorate::gitlab
