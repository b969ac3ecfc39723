#include "cluster/common/init_request.h"

#include <utility>

namespace quorate::cluster {

void InitRequest::Make(Terms terms, Done done) {
  MutexLock lock(mutex_);
  if (!done_ && !closed_) {
    terms_ = terms;
    done_.emplace(std::move(done));
    return;
  }
  Result<std::size_t> outcome =
      closed_.value_or(Error(Code::kConflict, "another `cluster init` is under way on this node"));
  lock.Unlock();
  std::move(done)(std::move(outcome));
}

std::optional<InitRequest::Terms> InitRequest::Begin() {
  const MutexLock lock(mutex_);
  begun_ = done_.has_value();
  return begun_ ? std::optional(terms_) : std::nullopt;
}

bool InitRequest::is_begun() const {
  const MutexLock lock(mutex_);
  return begun_;
}

void InitRequest::Answer(Result<std::size_t> outcome) {
  MutexLock lock(mutex_);
  std::optional<Done> done = std::exchange(done_, std::nullopt);
  begun_ = false;
  lock.Unlock();
  if (done) {
    std::move (*done)(std::move(outcome));
  }
}

void InitRequest::Close(const Result<std::size_t>& outcome) {
  {
    const MutexLock lock(mutex_);
    closed_ = outcome;
  }
  Answer(outcome);
}

void InitRequest::NoteCaller(const std::string& address) {
  const MutexLock lock(mutex_);
  caller_ = address;
}

std::string InitRequest::caller() const {
  const MutexLock lock(mutex_);
  return caller_;
}

}  // namespace quorate::cluster
