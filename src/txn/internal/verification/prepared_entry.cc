#include "txn/internal/verification/prepared_entry.h"

#include <fmt/format.h>

#include <utility>

#include "txn/internal/formats/entry_codec.h"
#include "txn/internal/verification/verifier.h"
#include "txn/internal/verification/window_keys.h"

namespace quorate::txn::internal {
namespace {

Error ConflictErrorOf(Verdict verdict) {
  Conflicts conflicts;
  conflicts.all = std::move(verdict.others);
  for (const std::optional<Conflict>& conflict : verdict.refs) {
    if (conflict) {
      conflicts.all.push_back(*conflict);
    }
  }
  conflicts.refs = std::move(verdict.refs);
  return ConflictError(std::move(conflicts));
}

}  // namespace

Result<PreparedEntry> PrepareEntry(const Transaction::State& transaction,
                                   const ConflictWindow& window, LogRecord record,
                                   std::size_t bytes_max) {
  Verdict verdict = Verify(transaction, window);
  if (!verdict.Accepted(transaction.options.all_or_nothing)) {
    return ConflictErrorOf(std::move(verdict));
  }
  QUORATE_TRY(verdict.fits);
  if (verdict.ChangesNothing()) {
    return PreparedEntry{.refs = std::move(verdict.refs)};
  }
  record.push_options = transaction.options.push_options;
  record.changes = std::move(verdict.changes);
  for (std::size_t i = 0; i < verdict.packs.size(); ++i) {
    if (verdict.packs[i]) {
      const StagedPack& staged = transaction.packs[i];
      record.changes.emplace_back(
          PackAdd{.repository = staged.repository, .pack = staged.pack.record()});
    }
  }
  PreparedEntry entry{.refs = std::move(verdict.refs),
                      .packs = std::move(verdict.packs),
                      .history_hash = record.link.after,
                      .epoch = record.epoch,
                      .info = InfoOf(record, Lsn{0}, 0),
                      .writes = WindowWrites(record)};
  entry.data = EncodeRecord(std::move(record));
  entry.info.log_bytes = entry.data.size();
  if (entry.data.size() > bytes_max) {
    return Error(Code::kInvalidArgument, fmt::format("the transaction has {} bytes, at most {} fit",
                                                     entry.data.size(), bytes_max));
  }
  return entry;
}

}  // namespace quorate::txn::internal
