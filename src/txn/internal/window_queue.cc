#include "txn/internal/window_queue.h"

namespace quorate::txn::internal {

void WindowQueue::Push(Job job) {
  jobs_.push_back(std::move(job));
  if (jobs_.size() == 1) {
    Continue();
  }
}

void WindowQueue::Continue() {
  while (!jobs_.empty()) {
    Job& job = jobs_.front();
    if (large_.IsLarge(job.bytes)) {
      large_.Post(job.bytes, std::move(job.work), [this] {
        EndFirst();
        Continue();
      });
      return;
    }
    std::move(job.work)();
    EndFirst();
  }
  on_idle_();
}

// The job stays in the queue meanwhile, so that the jobs which it adds come after those that wait.
void WindowQueue::EndFirst() {
  std::move(jobs_.front().then)();
  jobs_.pop_front();
}

}  // namespace quorate::txn::internal
