// Gives a restored repository its purge list (txn/purge_list.h).
#pragma once

#include "archive/contents/contents.h"
#include "base/result.h"
#include "cluster/common/repository.h"
#include "cluster/metadata.h"

namespace quorate::archive {

// The list gets the ids of ArchivedRepository::refused that the repository does not have. `origin` is its restored origin,
// or null. Does nothing before cluster version 7. May be repeated. Blocks. REQUIRES: the purges have been repeated.
Status RestorePurgeList(const ArchivedRepository& archived, const cluster::Metadata& metadata,
                        cluster::Repository& repository, cluster::Repository* origin);

}  // namespace quorate::archive
