// Verifier: decides whether a transaction may follow everything that was appended before it.
//
// Pure and without I/O. It compares what the transaction read from its snapshot with the later
// writes in the conflict window. The result depends only on the log before the entry.
#pragma once

#include <optional>
#include <vector>

#include "txn/internal/formats/log_record.h"
#include "txn/internal/transaction_state.h"
#include "txn/internal/verification/conflict_window.h"

namespace quorate::txn::internal {

struct Verdict {
  // For each StageRef() call: the conflict, if there is one.
  std::vector<std::optional<Conflict>> refs;
  // Conflicts of the transaction as a whole.
  std::vector<Conflict> others;
  // The remaining changes if there is no conflict, without the packs. Empty: the transaction
  // changes nothing.
  std::vector<Change> changes;
  // For each StagePack() call: whether the entry includes the pack. A pack is left out if every
  // change that could need it was left out or changes nothing.
  std::vector<bool> packs;
  // Not Ok if these packs exceed a quota.
  Status fits;

  bool Accepted(bool all_or_nothing) const;
  bool ChangesNothing() const;
};

// REQUIRES: the snapshot is not below the window's floor.
Verdict Verify(const Transaction::State& transaction, const ConflictWindow& window);

}  // namespace quorate::txn::internal
