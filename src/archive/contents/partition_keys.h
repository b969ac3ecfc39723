// Maps keys of the meta partition to the repositories that they describe.
#pragma once

#include <optional>
#include <set>
#include <string_view>

#include "base/ids.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/key_watch.h"

namespace quorate::archive {

// Recognizes the catalog's records, purge lists, and the keys of positions.h, awaited.h and
// restore_test_records.h. Returns nullopt for any other key, or if the record is malformed.
std::optional<PartitionId> PartitionOfKey(std::string_view key, std::string_view value);
// Returns the partitions of both the old and the new values, because a name may have passed to
// another repository.
std::set<PartitionId> PartitionsIn(const cluster::KeyDifferences& differences);

// Returns whether clients can find the repository. It reads only the catalog in memory, which is
// never older than a snapshot. A KeyWatch on the catalog's records therefore reports the partition
// again if the answer changes.
bool IsVisible(const cluster::Catalog& catalog, PartitionId partition);

}  // namespace quorate::archive
