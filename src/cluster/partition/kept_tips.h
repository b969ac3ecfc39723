// The objects from which everything that a repository keeps can be reached.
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

// Which former values of references are kept. The default keeps those that consumers have yet to read.
struct Retention {
  // For `last_old`. A purge spares no former value and no held object.
  static constexpr Lsn kPurge{std::numeric_limits<std::uint64_t>::max()};
  static constexpr Lsn kIgnoresAge{kPurge.value - 1};

  bool purges() const { return last_old == kPurge; }
  bool counts_age() const { return last_old < kIgnoresAge; }

  // The values stay that an entry after either of these has named.
  Lsn last_old = kIgnoresAge;  // history_age.h
  Lsn archived = ArchiveLink::kEverything;
};

struct KeptTips {
  std::vector<git::ObjectId> references;  // What references and HEAD point at.
  // What they pointed at lately: a clone may be reading it, and a user may want it back.
  std::vector<git::ObjectId> recent;
  bool for_archive = false;  // Some of those are older, and stay until they are archived.
};

// All block.

// The entry up to which all consumers have acknowledged the changes.
Result<Lsn> FindReadByConsumers(const txn::Snapshot& snapshot);
Result<KeptTips> FindKeptTips(const txn::Snapshot& snapshot, const Retention& retention);
// The references of the first change. Empty unless `is_new_fork`, and for a purge, which relies on nothing remembered.
Result<objects::ForkStart> FindForkStart(const txn::Snapshot& snapshot, const Retention& retention,
                                         bool is_new_fork);
// Returns a request to check what those tips reach. The check is long, so callers pass a temporary snapshot.
Result<objects::ConnectivityRequest> ConnectivityOf(const Result<txn::Snapshot>& snapshot,
                                                    const Retention& retention = {});

}  // namespace quorate::cluster
