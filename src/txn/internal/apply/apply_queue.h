// ApplyQueue: committed entries waiting to be applied. Lives on the partition's strand; sends
// batches, one at a time, to the Applier, which begins on the storage strand.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/thread_annotations.h"
#include "env/clock.h"
#include "env/strand.h"
#include "txn/internal/apply/applier.h"

namespace quorate::txn::internal {

struct ApplyBatch {
  Position applied;                          // How far it came,
  Status status;                             // and why no further.
  std::chrono::nanoseconds committed_at{0};  // Of its oldest entry.
};

class ApplyQueue : public std::enable_shared_from_this<ApplyQueue> {
 public:
  // Called on the partition's strand after each batch.
  using OnBatch = std::function<void(const ApplyBatch& batch)>;

  // The strands and the clock outlive it.
  ApplyQueue(env::Strand& strand, env::Strand& storage, const env::Clock& clock,
             std::shared_ptr<Applier> applier, std::shared_ptr<const AppliedPosition> applied,
             OnBatch on_batch);

  ApplyQueue(const ApplyQueue&) = delete;
  ApplyQueue& operator=(const ApplyQueue&) = delete;

  void Push(ApplyItem item);

  // Tries again what a full disk refused.
  void Retry();

  // No batch begins any more; what waits is dropped (the log has it).
  void Close();

  bool busy() const;
  // Every entry that was pushed is applied.
  bool idle() const;
  // The size of the entries that are being applied now.
  std::size_t applying_bytes() const;
  // When a batch with many changes last advanced. On a slow disk or a busy machine, one batch can
  // take minutes. Repeating a batch on a full disk does not count.
  std::chrono::nanoseconds advanced_at() const { return advanced_at_; }
  // The disk was full; nothing is applied until Retry() succeeds.
  bool stalled() const;

 private:
  void Start() QUORATE_REQUIRES(strand_);
  OnStaged WatchProgress();
  void Finish(std::vector<ApplyItem> items, const ApplyBatch& batch);

  env::Strand& strand_;
  env::Strand& storage_;
  const env::Clock& clock_;
  const std::shared_ptr<Applier> applier_;  // One call at a time, begun on storage_.
  const std::shared_ptr<const AppliedPosition> applied_;
  const OnBatch on_batch_;
  std::atomic<std::chrono::nanoseconds> advanced_at_{};  // Written on storage_.

  std::deque<ApplyItem> waiting_ QUORATE_GUARDED_BY(strand_);
  bool busy_ QUORATE_GUARDED_BY(strand_) = false;
  std::size_t applying_bytes_ QUORATE_GUARDED_BY(strand_) = 0;
  bool stalled_ QUORATE_GUARDED_BY(strand_) = false;
  bool closed_ QUORATE_GUARDED_BY(strand_) = false;
};

}  // namespace quorate::txn::internal
