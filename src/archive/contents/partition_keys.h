// Which repository a key of the meta partition is about.
#pragma once

#include <optional>
#include <set>
#include <string_view>

#include "base/ids.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/key_watch.h"

namespace quorate::archive {

// For the catalog's records, and for those of positions.h, awaited.h and trial_records.h. Nothing: it is another key, or
// cannot be read.
std::optional<PartitionId> PartitionOfKey(std::string_view key, std::string_view value);
// Those of both values, because a name may have gone to another repository.
std::set<PartitionId> PartitionsIn(const cluster::KeyDifferences& differences);

// Whether clients can find the repository. Reads memory only, which is never older than a snapshot. A KeyWatch on the
// catalog's records therefore reports the partition again if the answer changes.
bool IsVisible(const cluster::Catalog& catalog, PartitionId partition);

}  // namespace quorate::archive
