#include "txn/internal/apply/apply_queue.h"

#include <utility>

namespace quorate::txn::internal {
namespace {

constexpr std::size_t kBatchEntriesMax = 256;
constexpr std::size_t kQueuedBatchBytesMax = 16 << 20;
constexpr std::size_t kChangesPerProgress = 128;  // Each may read from the disk.

}  // namespace

ApplyQueue::ApplyQueue(env::Strand& strand, env::Strand& storage, const env::Clock& clock,
                       std::shared_ptr<Applier> applier,
                       std::shared_ptr<const AppliedPosition> applied, OnBatch on_batch)
    : strand_(strand),
      storage_(storage),
      clock_(clock),
      applier_(std::move(applier)),
      applied_(std::move(applied)),
      on_batch_(std::move(on_batch)) {
}

void ApplyQueue::Push(ApplyItem item) {
  strand_.AssertCurrent();
  if (closed_) {
    return;
  }
  waiting_.push_back(std::move(item));
  if (!stalled_) {
    Start();
  }
}

void ApplyQueue::Retry() {
  strand_.AssertCurrent();
  if (stalled_ && !busy_) {
    Start();
  }
}

void ApplyQueue::Close() {
  strand_.AssertCurrent();
  closed_ = true;
  waiting_.clear();
}

bool ApplyQueue::busy() const {
  strand_.AssertCurrent();
  return busy_;
}

bool ApplyQueue::idle() const {
  strand_.AssertCurrent();
  return !busy_ && waiting_.empty();
}

std::size_t ApplyQueue::applying_bytes() const {
  strand_.AssertCurrent();
  return applying_bytes_;
}

bool ApplyQueue::stalled() const {
  strand_.AssertCurrent();
  return stalled_;
}

void ApplyQueue::Start() {
  if (busy_ || closed_ || waiting_.empty()) {
    return;
  }
  std::vector<ApplyItem> items;
  std::size_t bytes = 0;
  while (!waiting_.empty() && items.size() < kBatchEntriesMax && bytes < kQueuedBatchBytesMax) {
    bytes += waiting_.front().entry.data.size();
    items.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
  }
  busy_ = true;
  applying_bytes_ = bytes;
  storage_.Post([self = shared_from_this(), items = std::move(items),
                 on_staged = stalled_ ? OnStaged() : WatchProgress()]() mutable {
    Applier& applier = *self->applier_;
    auto finish = [self = std::move(self)](Status status, std::vector<ApplyItem> done) mutable {
      ApplyBatch batch{.applied = self->applied_->written(),
                       .status = std::move(status),
                       .committed_at = done.front().committed_at};
      if (batch.status) {
        done.clear();  // Here, because freeing a large entry takes long.
      }
      env::Strand& strand = self->strand_;
      strand.Post([self = std::move(self), done = std::move(done),
                   batch = std::move(batch)]() mutable { self->Finish(std::move(done), batch); });
    };
    applier.Apply(std::move(items), std::move(finish), on_staged);
  });
}

OnStaged ApplyQueue::WatchProgress() {
  return [this, changes = std::size_t{0}]() mutable {
    if (++changes % kChangesPerProgress == 0) {
      advanced_at_ = clock_.Monotonic();
    }
  };
}

void ApplyQueue::Finish(std::vector<ApplyItem> items, const ApplyBatch& batch) {
  strand_.AssertCurrent();
  busy_ = false;
  applying_bytes_ = 0;
  stalled_ = !batch.status && batch.status.error().code() == Code::kResourceExhausted;
  if (stalled_ && !closed_) {
    const Lsn applied = batch.applied.lsn;
    for (auto item = items.rbegin(); item != items.rend() && item->entry.lsn > applied; ++item) {
      waiting_.push_front(std::move(*item));
    }
  }
  if (!batch.status && !stalled_) {
    closed_ = true;
    waiting_.clear();
  }
  on_batch_(batch);
  if (!stalled_) {
    Start();
  }
}

}  // namespace quorate::txn::internal
