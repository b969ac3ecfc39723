// The objects from which everything that a repository keeps can be reached.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/archive_link.h"
#include "cluster/partition/history_age.h"
#include "git/object/object_id.h"
#include "objects/connectivity.h"
#include "txn/snapshot.h"

namespace quorate::cluster {

// Which former values of references are kept. The default keeps those that consumers have yet to read.
struct Retention {
  // For `since`. A purge spares no former value and no held object.
  static constexpr std::int64_t kPurge = std::numeric_limits<std::int64_t>::max();
  static constexpr std::int64_t kIgnoresAge = kPurge - 1;

  bool purges() const { return since == kPurge; }
  bool counts_age() const { return since < kIgnoresAge; }
  AgeLimit limit() const {
    return {.since = std::chrono::microseconds(since), .now = now, .behind = behind};
  }

  std::int64_t since = kIgnoresAge;         // Those since this time, in microseconds,
  Lsn archived = ArchiveLink::kEverything;  // and those after this entry.
  // If it counts the age: the rest of the AgeLimit, and the age from which `since` was computed.
  std::chrono::microseconds now{};
  env::WallClock::Span behind{};
  std::chrono::microseconds grace{};
};

struct KeptTips {
  std::vector<git::ObjectId> references;  // What references and HEAD point at.
  // What they pointed at lately: a clone may be reading it, and a user may want it back.
  std::vector<git::ObjectId> recent;
  bool for_archive = false;  // Some of those are older, and stay until they are archived.
};

// All block.

// The changes of references up to the result are too old to keep anything (history_age.h).
Result<Lsn> FindLastOld(const txn::Snapshot& snapshot, const Retention& retention);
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
