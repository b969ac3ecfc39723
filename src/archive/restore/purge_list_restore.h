// Gives a restored repository its purge list (txn/purge_list.h).
#pragma once

#include "archive/contents/contents.h"
#include "base/result.h"
#include "cluster/common/repository.h"
#include "cluster/metadata.h"

namespace quorate::archive {

// Sets the list to the ids of ArchivedRepository::refused that the repository does not contain.
// `origin` is the restored origin, or null. The call blocks, may be repeated, and does nothing
// before cluster version 7. REQUIRES: the purges have been repeated.
Status RestorePurgeList(const ArchivedRepository& archived, const cluster::Metadata& metadata,
                        cluster::Repository& repository, cluster::Repository* origin);

}  // namespace quorate::archive
