// PrepareEntry() does all work of a commit that grows with the transaction: it verifies it and encodes its entry.
//
// Pure, so any thread may run it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "txn/internal/formats/log_record.h"
#include "txn/internal/transaction_state.h"
#include "txn/internal/verification/conflict_window.h"

namespace quorate::txn::internal {

struct PreparedEntry {
  std::vector<std::optional<Conflict>> refs{};  // As in Verdict, like `packs`.
  std::vector<bool> packs{};
  std::string data{};  // Empty: the transaction changes nothing.
  std::uint64_t history_hash = 0;
  std::uint64_t epoch = 0;
  ConflictWindow::EntryInfo info{};  // Without the LSN.
  std::vector<ConflictWindow::Write> writes{};
};

// `record` has everything but changes and push options. An error is the reason to refuse the transaction.
// REQUIRES: as Verify().
Result<PreparedEntry> PrepareEntry(const Transaction::State& transaction,
                                   const ConflictWindow& window, LogRecord record,
                                   std::size_t bytes_max);

}  // namespace quorate::txn::internal
