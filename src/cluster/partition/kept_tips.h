// These functions find the tips: the objects from which all that a repository keeps is reachable.
#pragma once

#include <cstdint>
#include <limits>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/archive_link.h"
#include "git/object/object_id.h"
#include "objects/connectivity.h"
#include "txn/snapshot.h"

namespace quorate::cluster {

// Retention selects the former values of references that are kept. The default keeps the values
// that consumers have yet to read.
struct Retention {
  // Special values for `last_old`. A purge spares no former value and no held object.
  static constexpr Lsn kPurge{std::numeric_limits<std::uint64_t>::max()};
  static constexpr Lsn kIgnoresAge{kPurge.value - 1};

  bool purges() const { return last_old == kPurge; }
  bool counts_age() const { return last_old < kIgnoresAge; }

  // A value is kept if an entry after `last_old` or after `archived` has named it.
  Lsn last_old = kIgnoresAge;  // See history_age.h.
  Lsn archived = ArchiveLink::kEverything;
};

struct KeptTips {
  std::vector<git::ObjectId> references;  // The objects that the references and HEAD point at.
  // The objects that references pointed at recently. A clone may be reading them, and a user may
  // want them back.
  std::vector<git::ObjectId> recent;
  // True if some objects in `recent` are older, and are kept until they are archived.
  bool for_archive = false;
};

// All functions below block.

// Returns the entry up to which all consumers have acknowledged the changes.
Result<Lsn> FindReadByConsumers(const txn::Snapshot& snapshot);
Result<KeptTips> FindKeptTips(const txn::Snapshot& snapshot, const Retention& retention);
// Returns the references of the repository's first change. The result is empty unless `is_new_fork`
// is set. It is also empty for a purge, which relies on no remembered result.
Result<objects::ForkStart> FindForkStart(const txn::Snapshot& snapshot, const Retention& retention,
                                         bool is_new_fork);
// Returns a request to check the objects that the kept tips reach. The check takes long, so callers
// pass a temporary snapshot.
Result<objects::ConnectivityRequest> ConnectivityOf(const Result<txn::Snapshot>& snapshot,
                                                    const Retention& retention = {});

}  // namespace quorate::cluster
