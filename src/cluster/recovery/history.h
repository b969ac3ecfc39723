// ReplicaHistory is a digest of a replica's transactions, with which a recovery tells a replica that lags from one that
// has another history. Terms and LSNs cannot: nodes that return from snapshots use them again.
//
// Each mark hashes the id and the time of one transaction, as the link of its entry does. That link also names the history
// before the entry, so two replicas with one equal mark are equal up to there. The marks come from the records of
// transactions, which outlast the log and are part of every copy.
//
// docs/decisions/0059-a-recovery-compares-histories.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "txn/snapshot.h"

namespace quorate::cluster {

struct HistoryMark {
  // An LSN of 0 means that there is no transaction.
  Lsn lsn{};
  std::uint32_t hash = 0;

  friend bool operator==(const HistoryMark&, const HistoryMark&) = default;
};

struct ReplicaHistory {
  // The marks in ascending order. Every transaction from `complete_from` on has one. Earlier marks
  // get sparser with age.
  std::vector<HistoryMark> marks{};
  Lsn complete_from{};
  // The commit position, as far as the replica knew it.
  Lsn committed{};
  // The time and the actor of the newest transaction.
  std::int64_t changed_unix_micros = 0;
  std::string changed_by{};

  // REQUIRES: `lsn` is not before `committed`.
  HistoryMark NewestUpTo(Lsn lsn) const;

  friend bool operator==(const ReplicaHistory&, const ReplicaHistory&) = default;
};

// kUnknown means that the replicas are too far apart to compare, and that no mark contradicts the
// containment.
enum class Containment : std::uint8_t { kYes, kNo, kUnknown };

// Returns whether `holder` has all transactions that `other` has up to `lsn`.
Containment Contains(const ReplicaHistory& holder, const ReplicaHistory& other, Lsn lsn);

// Collects the transactions of a replica, in any order.
class HistoryReader {
 public:
  // Adds the transactions that `state` remembers. Blocks, and may fail with kCorruption.
  Status AddApplied(const txn::Snapshot& state);
  void Add(std::string_view id, const txn::CommittedTransaction& transaction);

  // The newest `complete` transactions all keep their marks, and so do those from the newest committed one on.
  ReplicaHistory Finish(Lsn committed, std::size_t complete) &&;

 private:
  ReplicaHistory history_;
  Lsn newest_{};
};

// Returns whether `state` has applied the transaction of `mark`. Blocks, and may fail with
// kCorruption.
Result<Containment> HasApplied(const txn::Snapshot& state, HistoryMark mark);

// Encodes each mark as "LSN:HASH" in hexadecimal, with spaces between the marks.
std::string EncodeMarks(const std::vector<HistoryMark>& marks);
// Fails with kInvalidArgument if the text is malformed.
Result<std::vector<HistoryMark>> DecodeMarks(std::string_view text);

}  // namespace quorate::cluster
