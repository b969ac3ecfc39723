// These functions decide which changes of a repository are old. They ignore the times in log
// entries, because a wrong clock may have written them. The only evidence is a stamp: "the entries
// up to N existed at the running time T" (meta/running_time.h). A stamp is made after its entries,
// so it can only make them look younger.
//
// All functions block.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/meta/running_time.h"
#include "txn/lfs_records.h"
#include "txn/snapshot.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

// The value of the key `prune/last` of a partition. Every replica can compute from it when the next
// pruning is due.
struct PruneRecord {
  struct Stamp {
    Lsn lsn{};
    std::chrono::microseconds at{};
  };
  // The result of the last automatic pruning. All fields are zero if no pruning has run.
  struct Run {
    std::chrono::microseconds unix_time{};
    std::chrono::microseconds at{};  // The running time of the pruning.
    Lsn done{};  // The changes up to here were old, and no consumer needed them.
  };
  static constexpr std::size_t kStampsMax = 64;

  // Adds a stamp. If there are more than kStampsMax, merges the two closest stamps.
  void Add(const Stamp& stamp);
  // Returns the first stamp that covers the entry `lsn`.
  std::optional<Stamp> FindStampOf(Lsn lsn) const;
  // Returns the last entry that is known to have existed at the running time `time`, or 0.
  Lsn FindLastAt(std::chrono::microseconds time) const;

  Run last{};
  std::vector<Stamp> stamps{};  // The stamps ascend in both `lsn` and `at`.
};

// Reads the record, and omits running times that belong to another RunningTime::epoch(). A record
// that cannot be decoded counts as missing.
Result<PruneRecord> ReadPruneRecord(const txn::Snapshot& snapshot, std::string_view epoch);

// Returns the position up to which all entries are at least `age` old.
Result<Lsn> FindLastOld(const txn::Snapshot& snapshot, const RunningTime& time,
                        std::chrono::microseconds age);
// Returns the first change that needs a stamp before it can become old.
Result<std::optional<Lsn>> FindUnstamped(const txn::Snapshot& snapshot, const PruneRecord& record);

// StampChanges() and RecordPruning() fail like a commit. They do nothing unless
// RunningTime::ages_data() is true.

// Stamps all changes so far, unless a stamp already covers them.
Status StampChanges(txn::TransactionManager& transactions, RunningTime& time);
Status RecordPruning(txn::TransactionManager& transactions, const RunningTime& time,
                     const PruneRecord::Run& run);

// OldLfsFiles identifies the LFS files of one snapshot that were added up to a given entry.
class OldLfsFiles {
 public:
  static Result<OldLfsFiles> Find(const txn::Snapshot& snapshot, Lsn last_old);
  // Returns a set that contains every file, including files that are added later.
  static OldLfsFiles All();

  // Returns whether the file is old. `file` may come from a later snapshot: a file that was
  // uploaded again is not old.
  bool Contains(const txn::LfsFile& file) const;

 private:
  bool has_all_ = false;
  std::map<Sha256Digest, std::int64_t> added_;  // Each file's LfsFile::added_unix_micros.
};

// Removes from `ids` the LFS files that entries after `lsn` have added.
Status SpareLfsFilesAfter(const txn::Snapshot& snapshot, Lsn lsn, std::set<Sha256Digest>& ids);

}  // namespace quorate::cluster
