// The leases of a push mirror (push_plan.h) are keys of the repository's partition. Calls block.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "cluster/common/repository.h"
#include "mirror/push_plan.h"
#include "txn/snapshot.h"

namespace quorate::mirror {

Result<RefValues> ReadLeases(const txn::Snapshot& snapshot, std::uint64_t mirror);

// Commits `changes`, some at a time, and enters them in `leases`. An empty value removes a lease.
// kConflict: the stored value is not that of `leases`, because another node runs the mirror.
Status WriteLeases(cluster::Repository& repository, std::uint64_t mirror, const RefValues& changes,
                   RefValues& leases);

Status RemoveLeases(cluster::Repository& repository, std::uint64_t mirror);

}  // namespace quorate::mirror
