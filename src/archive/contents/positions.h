// The meta partition's records about the archive of each repository. The files below server/ copy these keys, and so
// become the archive's manifest. A record of a sleeping repository does not wake it.
//
//   archived/PARTITION        how far it is archived, and where its consumers and webhooks stand
//   purged/PARTITION/OBJECT   when an object or LFS file was purged, in microseconds since 1970
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "archive/format/segment.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/repository.h"
#include "cluster/metadata.h"
#include "git/object/object_id.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {
struct StoredRepository;
}  // namespace quorate::cluster

namespace quorate::archive {

inline constexpr std::string_view kPositionKeys = "archived/";
inline constexpr std::string_view kPurgeKeys = "purged/";

struct ArchivedPosition {
  // The id of the archive.
  std::string archive{};
  // The last archived segment.
  SegmentName segment{};
  // The transaction id of the last change. After a recovery, the LSN alone may refer to another
  // history.
  std::string transaction_id{};
  std::map<std::string, Lsn> consumers{};
  // The webhooks and scripts for which an archived change waits, by hooks::IdOfTarget().
  std::map<std::string, Lsn> hooks{};

  Lsn lsn() const { return segment.range.last; }

  std::string Encode() const;
  static std::optional<ArchivedPosition> Decode(std::string_view text);
};

std::string PositionKeyOf(PartitionId partition);
// Returns the prefix of the partition's purge keys, with a final slash.
std::string PurgeKeysOf(PartitionId partition);

// Returns nullopt if the position is absent, is malformed, or belongs to another archive. Blocks on
// the store.
Result<std::optional<ArchivedPosition>> FindPosition(const txn::Snapshot& meta,
                                                     PartitionId partition,
                                                     std::string_view archive);
// Returns ArchivedPosition::consumers for a position at `archived`.
Result<std::map<std::string, Lsn>> FindConsumers(const txn::Snapshot& snapshot,
                                                 RepositoryId repository, Lsn archived);
// Returns ArchivedPosition::hooks for a position at `archived`. The result is empty before
// kVersionOfEventStarts.
Result<std::map<std::string, Lsn>> FindWaitingHooks(const cluster::Metadata& metadata,
                                                    const cluster::StoredRepository& stored,
                                                    Lsn archived);
// Returns when an object or LFS file of the partition was last purged, in seconds since 1970, or 0
// if none was.
Result<std::int64_t> FindLastPurge(const txn::Snapshot& meta, PartitionId partition);

// The following functions commit to the meta partition, and block. After a cancellation the outcome
// is unknown.

// CommitKeys() makes one attempt, based on the state of this replica. Each written key that is also
// in `expected` must have the value given there.
using KeyValues = std::map<std::string, std::optional<std::string>>;
Status CommitKeys(txn::TransactionManager& meta, const KeyValues& values,
                  const std::stop_token& cancelled, const KeyValues& expected = {});
Status RecordPositions(txn::TransactionManager& meta,
                       const std::map<PartitionId, ArchivedPosition>& positions,
                       const std::stop_token& cancelled);
Status RecordPurge(txn::TransactionManager& meta, PartitionId partition,
                   const std::vector<git::ObjectId>& objects, std::chrono::microseconds now,
                   const std::stop_token& cancelled);

}  // namespace quorate::archive
