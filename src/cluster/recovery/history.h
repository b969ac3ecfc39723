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
  Lsn lsn{};  // 0: there is no transaction.
  std::uint32_t hash = 0;

  friend bool operator==(const HistoryMark&, const HistoryMark&) = default;
};

struct ReplicaHistory {
  // Ascending. Every transaction from `complete_from` on has one. Earlier ones get sparser with their age.
  std::vector<HistoryMark> marks{};
  Lsn complete_from{};
  Lsn committed{};  // As far as the replica knew.
  // Of the newest transaction.
  std::int64_t changed_unix_micros = 0;
  std::string changed_by{};

  // REQUIRES: `lsn` is not before `committed`.
  HistoryMark NewestUpTo(Lsn lsn) const;

  friend bool operator==(const ReplicaHistory&, const ReplicaHistory&) = default;
};

// kUnknown: the replicas are too far apart to tell, and no mark contradicts it.
enum class Containment : std::uint8_t { kYes, kNo, kUnknown };

// Whether `holder` has all transactions that `other` has up to `lsn`.
Containment Contains(const ReplicaHistory& holder, const ReplicaHistory& other, Lsn lsn);

// Collects the transactions of a replica, in any order.
class HistoryReader {
 public:
  // Adds those that `state` remembers. Blocks. kCorruption.
  Status AddApplied(const txn::Snapshot& state);
  void Add(std::string_view id, const txn::CommittedTransaction& transaction);

  // The newest `complete` transactions all keep their marks, and so do those from the newest committed one on.
  ReplicaHistory Finish(Lsn committed, std::size_t complete) &&;

 private:
  ReplicaHistory history_;
  Lsn newest_{};
};

// Whether `state` has applied this transaction. Blocks. kCorruption.
Result<Containment> HasApplied(const txn::Snapshot& state, HistoryMark mark);

// "LSN:HASH" for each mark, in hexadecimal, with spaces between them.
std::string EncodeMarks(const std::vector<HistoryMark>& marks);
// kInvalidArgument.
Result<std::vector<HistoryMark>> DecodeMarks(std::string_view text);

}  // namespace quorate::cluster
