#include "log/internal/log_writer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/fault_point.h"
#include "kv/failed_write.h"
#include "log/internal/records.h"

namespace quorate::log {

namespace {

using internal::EntryKey;
using internal::EntryKeyEnd;
using kv::Family;

// A range delete costs every read of the family until it is compacted away. A few entries are
// therefore deleted one by one: a partition with little traffic drops a few at a time, and there
// may be thousands of them.
constexpr std::uint64_t kDeletedOneByOneMax = 64;

// The entries in (after, upto].
void DeleteEntries(StorageId storage_id, Lsn after, Lsn upto, kv::WriteBatch& batch) {
  if (upto.value - after.value > kDeletedOneByOneMax) {
    batch.DeleteRange(Family::kLog, EntryKey(storage_id, after.Next()),
                      EntryKey(storage_id, upto.Next()));
    return;
  }
  for (Lsn lsn = after.Next(); lsn <= upto; lsn = lsn.Next()) {
    batch.Delete(Family::kLog, EntryKey(storage_id, lsn));
  }
}

const std::vector<double>& RequestBounds() {
  static const std::vector<double> bounds = {1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024};
  return bounds;
}

void PutTruncated(StorageId storage_id, Position truncated, kv::WriteBatch& batch) {
  std::string key = internal::RecordKey(storage_id, internal::RecordKind::kTruncated);
  std::string value = internal::EncodeTruncated(key, truncated);
  batch.Put(Family::kRaft, std::move(key), std::move(value));
}

}  // namespace

LogStore::Writer::Writer(kv::Store& store, std::unique_ptr<env::Strand> strand,
                         LogStoreOptions options, env::Logger& logger, env::Metrics& metrics)
    : store_(store),
      strand_(std::move(strand)),
      options_(std::move(options)),
      logger_(logger),
      syncs_total_(metrics.GetCounter("quorate_log_syncs_total", "Synced writes of the log.", {})),
      bytes_total_(metrics.GetCounter("quorate_log_written_bytes_total",
                                      "Keys and values written to the log.", {})),
      batch_requests_(metrics.GetHistogram("quorate_log_batch_requests",
                                           "Requests that shared one write of the log.", {},
                                           RequestBounds())) {
}

void LogStore::Writer::Enqueue(Item item) {
  if (stopped_) {
    return;  // The process is ending, or the LogStore is closed.
  }
  {
    const MutexLock lock(mutex_);
    queue_.push_back(std::move(item));
    if (std::exchange(drain_posted_, true)) {
      return;
    }
  }
  PostDrain();
}

void LogStore::Writer::PostDrain() {
  strand_->Post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->Drain();
    }
  });
}

void LogStore::Writer::Drain() {
  std::vector<Item> items;
  Status written;
  {
    const MutexLock write_lock(write_mutex_);
    if (stopped_) {
      return;
    }
    items = Gather();
    written = WriteItems(items);
    stopped_ = !written.has_value();
  }
  if (!written) {
    Fail(written.error());
    return;
  }
  for (Item& item : items) {
    if (item.strand != nullptr) {
      item.strand->Post(std::move(item.done));
    }
  }
  {
    const MutexLock lock(mutex_);
    drain_posted_ = !queue_.empty();
    if (!drain_posted_) {
      return;
    }
  }
  PostDrain();
}

std::vector<LogStore::Writer::Item> LogStore::Writer::Gather() {
  const MutexLock lock(mutex_);
  std::size_t count = 0;
  std::size_t bytes = 0;
  while (count < queue_.size() && (count == 0 || bytes < options_.batch_bytes_max)) {
    bytes += queue_[count].changes.bytes();
    ++count;
  }
  const auto end = queue_.begin() + static_cast<std::ptrdiff_t>(count);
  std::vector<Item> items(std::make_move_iterator(queue_.begin()), std::make_move_iterator(end));
  queue_.erase(queue_.begin(), end);
  return items;
}

Status LogStore::Writer::WriteItems(std::vector<Item>& items) {
  kv::WriteBatch batch;
  bool sync = false;
  for (Item& item : items) {
    QUORATE_TRY(AddItem(item, batch));
    sync = sync || item.sync;
  }
  if (batch.empty() && !sync) {
    return Ok();
  }
  requests_ += items.size();
  batch_requests_.Observe(static_cast<double>(items.size()));
  return WriteToStore(std::move(batch), sync);
}

Status LogStore::Writer::AddItem(Item& item, kv::WriteBatch& batch) {
  internal::Tail* const tail = QUORATE_TRY(FindTail(item.storage_id));
  if (tail == nullptr) {
    // The request arrived after Destroy(), so there is no log to append to and no replica to
    // notify.
    logger_.Warn("log request for a partition that is not here",
                 {{"partition", PartitionOf(item.storage_id).value}});
    item.strand = nullptr;
    return Ok();
  }
  if (item.reset) {
    if (tail->last > tail->truncated) {
      batch.DeleteRange(Family::kLog, EntryKey(item.storage_id, tail->truncated.Next()),
                        EntryKeyEnd(item.storage_id));
    }
    PutTruncated(item.storage_id, *item.reset, batch);
    *tail = {.truncated = item.reset->lsn, .last = item.reset->lsn};
  }
  if (item.truncate && item.truncate->lsn > tail->truncated) {
    QUORATE_CHECK(item.truncate->lsn <= tail->last);
    DeleteEntries(item.storage_id, tail->truncated, item.truncate->lsn, batch);
    PutTruncated(item.storage_id, *item.truncate, batch);
    tail->truncated = item.truncate->lsn;
  }
  AddEntries(item, *tail, batch);
  batch.Append(std::move(item.changes));
  return Ok();
}

// A range delete slows down every later read, so write one only if there is a tail to replace.
void LogStore::Writer::AddEntries(Item& item, internal::Tail& tail, kv::WriteBatch& batch) {
  if (!item.entries) {
    return;
  }
  const auto [first, last] = *item.entries;
  QUORATE_CHECK(first > tail.truncated);
  QUORATE_CHECK(first <= tail.last.Next());
  if (first <= tail.last) {
    batch.DeleteRange(Family::kLog, EntryKey(item.storage_id, first),
                      EntryKey(item.storage_id, tail.last.Next()));
  }
  tail.last = last;
}

Result<internal::Tail*> LogStore::Writer::FindTail(StorageId storage_id) {
  const auto known = tails_.find(storage_id);
  if (known != tails_.end()) {
    return &known->second;
  }
  const std::optional<internal::Tail> stored = QUORATE_TRY(internal::FindTail(store_, storage_id));
  if (!stored) {
    return static_cast<internal::Tail*>(nullptr);
  }
  return &tails_.emplace(storage_id, *stored).first->second;
}

Status LogStore::Writer::WriteNow(StorageId storage_id, kv::WriteBatch batch, bool drop_queued) {
  std::vector<Item> dropped;  // Their callbacks are destroyed outside the locks.
  Status written;
  {
    const MutexLock write_lock(write_mutex_);
    if (stopped_) {
      return Error(Code::kUnavailable, "the log is closed");
    }
    if (drop_queued) {
      const MutexLock lock(mutex_);
      const auto others = std::stable_partition(
          queue_.begin(), queue_.end(),
          [storage_id](const Item& item) { return item.storage_id != storage_id; });
      dropped.assign(std::make_move_iterator(others), std::make_move_iterator(queue_.end()));
      queue_.erase(others, queue_.end());
    }
    tails_.erase(storage_id);
    written = WriteToStore(std::move(batch), true);
    stopped_ = !written.has_value();
  }
  if (!written) {
    Fail(written.error());
  }
  return written;
}

Status LogStore::Writer::WriteToStore(kv::WriteBatch batch, bool sync) {
  if (sync && joins_syncs_) {
    joins_syncs_(batch);
  }
  const std::size_t bytes = batch.bytes();
  QUORATE_TRY(QUORATE_FAULT_STATUS("log.before_write"));
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = sync}));
  QUORATE_TRY(QUORATE_FAULT_STATUS("log.after_write"));
  ++batches_;
  bytes_total_.Add(static_cast<double>(bytes));
  if (sync) {
    ++syncs_;
    syncs_total_.Add();
  }
  return Ok();
}

void LogStore::Writer::Fail(const Error& error) {
  kv::EndAfterFailedWrite(error, options_.on_fatal, logger_);
}

void LogStore::Writer::JoinSyncs(std::function<void(kv::WriteBatch&)> add) {
  const MutexLock write_lock(write_mutex_);
  joins_syncs_ = std::move(add);
}

void LogStore::Writer::Close() {
  std::deque<Item> dropped;
  const MutexLock write_lock(write_mutex_);
  stopped_ = true;
  const MutexLock lock(mutex_);
  dropped.swap(queue_);
}

LogStore::Totals LogStore::Writer::totals() const {
  return {.syncs = syncs_, .batches = batches_, .requests = requests_};
}

}  // namespace quorate::log
