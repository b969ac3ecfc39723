// Gives a restored repository its purge list (txn/purge_list.h).
#pragma once

#include "archive/format/contents.h"
#include "base/result.h"
#include "cluster/node.h"

namespace quorate::archive {

// The list gets the ids of ArchivedRepository::refused that the repository does not have. `origin` is its restored origin,
// or null. Does nothing before cluster version 7. May be repeated. Blocks. REQUIRES: the purges have been repeated.
Status RestorePurgeList(const ArchivedRepository& archived, cluster::Node& node,
                        cluster::Repository& repository, cluster::Repository* origin);

}  // namespace quorate::archive
