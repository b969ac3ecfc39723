#include "txn/entry_trial.h"

#include "txn/internal/apply/applier.h"
#include "txn/internal/formats/entry_codec.h"
#include "txn/internal/formats/state_batch.h"

namespace quorate::txn {

EntryTrial::EntryTrial(StorageId storage_id, const kv::Reader& store, Position applied)
    : state_(std::make_unique<internal::StateBatch>(storage_id, store)), last_(applied) {
}

EntryTrial::~EntryTrial() = default;

bool EntryTrial::Fits(const consensus::Entry& entry) {
  if (failed_ || entry.lsn <= last_.lsn) {
    return !failed_;
  }
  if (state_ != nullptr && entry.type == consensus::EntryType::kNormal && !entry.data.empty()) {
    const Result<internal::LogRecord> record = internal::DecodeRecord(entry.data);
    const Status staged =
        record ? internal::StageChanges(*record, entry.lsn, *state_, {}) : record.error();
    if (!staged && internal::IsMismatch(staged.error())) {
      failed_ = true;
      return false;
    }
    state_->EndEntry(entry.position());
    // Any other failure may pass, so it proves nothing about the log.
    if (!staged || state_->must_flush()) {
      state_.reset();
    }
  }
  last_ = entry.position();
  return true;
}

}  // namespace quorate::txn
