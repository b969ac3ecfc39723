// Which changes of a repository are old. The times in its entries play no part, because a wrong clock may have written them.
// The only evidence is a stamp: "the entries up to N existed at the running time T" (meta/running_time.h). A stamp is made
// after its entries, so it can only make them look younger.
//
// All functions block.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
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

// The key `prune/last` of a partition. Every replica can tell from it when the next pruning is due.
struct PruneRecord {
  struct Stamp {
    Lsn lsn{};
    std::chrono::microseconds at{};
  };
  // What the last automatic pruning has found. All zero: there was none.
  struct Run {
    std::chrono::microseconds unix_time{};
    std::chrono::microseconds at{};  // The running time.
    Lsn done{};  // The changes up to here were old, and no consumer needed them.
  };
  static constexpr std::size_t kStampsMax = 64;

  // Beyond kStampsMax, the two closest stamps become one.
  void Add(const Stamp& stamp);
  // The first stamp that covers an entry.
  std::optional<Stamp> FindStampOf(Lsn lsn) const;
  // The last entry that existed at a running time, or 0.
  Lsn FindLastAt(std::chrono::microseconds time) const;

  Run last{};
  std::vector<Stamp> stamps{};  // Both members ascend.
};

// Leaves out the running times of another RunningTime::epoch(). A record that cannot be decoded counts as none.
Result<PruneRecord> ReadPruneRecord(const txn::Snapshot& snapshot, std::string_view epoch);

// The entries up to the result are at least `age` old.
Result<Lsn> FindLastOld(const txn::Snapshot& snapshot, const RunningTime& time,
                        std::chrono::microseconds age);
// The first change that needs a stamp to become old.
Result<std::optional<Lsn>> FindUnstamped(const txn::Snapshot& snapshot, const PruneRecord& record);

// These two fail like a commit. They do nothing unless RunningTime::ages_data().

// Stamps the changes so far, unless they have their stamp.
Status StampChanges(txn::TransactionManager& transactions, RunningTime& time);
Status RecordPruning(txn::TransactionManager& transactions, const RunningTime& time,
                     const PruneRecord::Run& run);

// Tells the LFS files of one snapshot that were added up to an entry.
class OldLfsFiles {
 public:
  static Result<OldLfsFiles> Find(const txn::Snapshot& snapshot, Lsn last_old);
  // Later ones too.
  static OldLfsFiles All();

  // Also for a later snapshot: a file that was uploaded again is not old.
  bool Contains(const txn::LfsFile& file) const;

 private:
  bool has_all_ = false;
  std::map<Sha256Digest, std::int64_t> added_;  // The times in their records.
};

// Takes from `ids` the LFS files that entries after `lsn` have added.
Status SpareLfsFilesAfter(const txn::Snapshot& snapshot, Lsn lsn, std::set<Sha256Digest>& ids);

}  // namespace quorate::cluster
