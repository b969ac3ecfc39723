// PurgeCopies() deletes the copies of purged files without a grace.
#pragma once

#include <stop_token>

#include "base/result.h"
#include "cluster/common/repository.h"
#include "offload/holds.h"
#include "offload/place.h"
#include "offload/rivals.h"

namespace quorate::offload {

// Deletes the copies of `ids` that no other repository names, and removes the files from all caches. The result does not
// reveal whether there was a copy. The call may be repeated, and blocks.
// REQUIRES: the repository has removed its records, and the bucket is this cluster's.
Status PurgeCopies(const Place& place, const Rivals& rivals, cluster::Repository& repository,
                   const LfsIds& ids, const std::stop_token& cancelled);

}  // namespace quorate::offload
