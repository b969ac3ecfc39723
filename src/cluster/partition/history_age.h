// Which changes of a repository are older than a given time, although clocks may have been wrong.
//
// The order of the log is certain, and the times of its entries are not. An entry is misdated if its time is far in the
// future, far before that of an earlier entry, or one that this node's clock showed while it was behind. It counts as old only once a later entry or a PruneRecord shows that it is.
//
// All functions block. All times count from 1970.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>

#include "base/digest.h"
#include "base/ids.h"
#include "base/result.h"
#include "env/wall_clock.h"
#include "txn/lfs_records.h"
#include "txn/snapshot.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

struct AgeLimit {
  std::chrono::microseconds since{};  // What happened before is old.
  std::chrono::microseconds now{};
  env::WallClock::Span behind{};  // env::WallClock::FindTimesBehind()

  bool Distrusts(std::chrono::microseconds time) const {
    return env::WallClock::IsFarAhead(time, now) || behind.Contains(time);
  }
};

// What the last automatic pruning has found: the key `prune/last` of the partition. Every replica can tell from it when
// the next one is due. All zero: there was none.
struct PruneRecord {
  std::chrono::microseconds time{};
  Lsn done{};  // The changes up to here kept nothing any more.
  // The entries up to `seen` existed at the time `seen_at`.
  Lsn seen{};
  std::chrono::microseconds seen_at{};
  // When the oldest LFS file was added that was kept for its age. 0: there was none.
  std::chrono::microseconds lfs_added{};
};

// A record from far in the future counts as none, like one that cannot be decoded.
Result<PruneRecord> ReadPruneRecord(const txn::Snapshot& snapshot, std::chrono::microseconds now);
// Fails like a commit.
Status WritePruneRecord(txn::TransactionManager& transactions, const PruneRecord& record);

// The entries up to the result changed their references before the limit. Reads the whole history.
Result<Lsn> FindLastOld(const txn::Snapshot& snapshot, const AgeLimit& limit);

// Tells the LFS files of one snapshot that were added before a time.
class OldLfsFiles {
 public:
  static Result<OldLfsFiles> Find(const txn::Snapshot& snapshot, const AgeLimit& limit);
  // Those of the snapshot, whatever their age.
  static Result<OldLfsFiles> Present(const txn::Snapshot& snapshot);
  // Later ones too.
  static OldLfsFiles All();

  // Also for a later snapshot: a file that was uploaded again is not old.
  bool Contains(const txn::LfsFile& file) const;

 private:
  std::int64_t since_ = 0;
  env::WallClock::Span behind_;
  std::map<Sha256Digest, std::int64_t> others_;  // That are old in spite of these times.
};

// Takes from `ids` the LFS files that entries after `lsn` have added.
Status SpareLfsFilesAfter(const txn::Snapshot& snapshot, Lsn lsn, std::set<Sha256Digest>& ids);

}  // namespace quorate::cluster
