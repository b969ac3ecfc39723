// What the node asks of TransactionManager now and then: objects synced, the log cut, apply
// retried.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/injected_bug.h"
#include "txn/internal/apply/applied_position.h"
#include "txn/internal/apply/apply_queue.h"
#include "txn/internal/apply/consumer_gauges.h"
#include "txn/internal/apply/log_tail.h"
#include "txn/internal/apply/shared_status.h"
#include "txn/internal/formats/state_codec.h"
#include "txn/internal/formats/state_keys.h"
#include "txn/internal/sequencer.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {

void RecordObjectsDurable(StorageId storage_id, Lsn lsn, kv::WriteBatch& batch) {
  batch.Put(kv::Family::kState, internal::ObjectsDurableKey(storage_id), internal::EncodeLsn(lsn));
}

Status TransactionManager::SyncObjects() {
  QUORATE_TRY(status_->Serving());
  Lsn flushed = applied_->lsn();
  if (deps_.packs != nullptr) {
    flushed = std::max(flushed, QUORATE_TRY(deps_.packs->Flush()));
  }
  if (deps_.files != nullptr && !QUORATE_INJECTED(options_.testing, skip_object_sync)) {
    Status synced = deps_.files->SyncFileSystem(deps_.root);
    if (!synced && synced.error().code() != Code::kNotFound) {  // It has no objects yet.
      return synced;
    }
  }
  // A start drops a pack that goes beyond the record, with the objects of earlier entries in it. So the record covers the
  // whole pack, or waits for the next sync.
  return applied_->lsn() < flushed ? Ok() : ObjectsDurable(flushed);
}

Result<Lsn> TransactionManager::SyncObjectsDurable() {
  QUORATE_TRY(status_->Serving());
  const MutexLock lock(objects_durable_mutex_);
  const Lsn lsn = status_->objects_durable();
  kv::WriteBatch batch;
  RecordObjectsDurable(deps_.storage_id, lsn, batch);
  QUORATE_TRY(deps_.store.Write(std::move(batch), {.sync = true}));
  return lsn;
}

// The record is written behind the state that it speaks of and before the log is cut, and a crash
// keeps a prefix: so none of the three needs a sync of its own.
Status TransactionManager::ObjectsDurable(Lsn lsn) {
  QUORATE_TRY(status_->Serving());
  const MutexLock lock(objects_durable_mutex_);
  lsn = std::min(lsn, applied_->lsn());
  if (lsn <= status_->objects_durable()) {
    RetryApply();
    return Ok();
  }
  kv::WriteBatch batch;
  RecordObjectsDurable(deps_.storage_id, lsn, batch);
  QUORATE_TRY(deps_.store.Write(std::move(batch), {.sync = false}));
  status_->SetObjectsDurable(lsn);
  CompactTo(KeepForOthers(lsn));
  const Snapshot snapshot = QUORATE_TRY(Snapshot::Take(deps_.storage_id, deps_.store, *applied_));
  return consumers_->Update(snapshot);
}

// This replica needs no entry up to `lsn`. Others may be behind, unless this is the only one; one
// that does not commit alone at this moment keeps more than it must, until the next round.
Lsn TransactionManager::KeepForOthers(Lsn lsn) {
  if (options_.log_bytes_kept == 0 || deps_.log.CommitsAlone()) {
    return lsn;
  }
  return std::min(lsn, log_tail_->Before(applied_->lsn()));
}

void TransactionManager::ForgetLog() {
  CompactTo(status_->objects_durable());
}

void TransactionManager::CompactTo(Lsn lsn) {
  QUORATE_CHECK(lsn <=
                status_->objects_durable());  // The log has the only durable copy of later objects.
  deps_.strand.Post([self = shared_from_this(), lsn] {
    self->deps_.strand.AssertCurrent();
    if (self->log_started_ && !self->log_stopping_ && !self->status_->fenced()) {
      self->deps_.log.Compact(lsn);
    }
    self->apply_->Retry();
    self->RefuseOverdueReaders();
    self->sequencer_->TrimWindow();
  });
}

void TransactionManager::RetryApply() {
  deps_.strand.Post([self = shared_from_this()] {
    if (self->apply_ != nullptr) {
      self->apply_->Retry();
      self->RefuseOverdueReaders();
    }
  });
}

}  // namespace quorate::txn
