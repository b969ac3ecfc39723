// The cluster version that LFS files and locks need.
#pragma once

#include "base/result.h"
#include "cluster/node.h"

namespace quorate::service {

// Raises the cluster version if necessary. Blocks.
//
// kPermissionDenied: the version cannot rise now, and the message names the nodes that hold it back. After kUnavailable,
// git-lfs would retry and then give up without showing the message.
Status RequireLfsVersion(cluster::Node& node);

}  // namespace quorate::service
