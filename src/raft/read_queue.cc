#include "raft/read_queue.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/injected_bug.h"

namespace quorate::raft {

ReadQueue::ReadQueue(std::string origin, ReadQueueOptions options, internal::UnsafeOptions testing)
    : prefix_(std::move(origin) + "/"), options_(options), testing_(testing) {
}

void ReadQueue::Add(Done done) {
  if (reads_.size() >= options_.waiting_max) {
    std::move(done)(Error(Code::kUnavailable, "too many reads wait for the leader"));
    return;
  }
  reads_.push_back({.done = std::move(done), .since = now_, .question = asked_ + 1});
}

bool ReadQueue::WantsToAsk() const {
  if (reads_.empty()) {
    return false;
  }
  const std::uint64_t open = asked_ - closed_;
  if (open == 0 || now_ - asked_at_ >= options_.attempt_ticks_max) {
    return true;
  }
  return reads_.back().question > asked_ && (open < options_.open_max || now_ > asked_at_) &&
         !QUORATE_INJECTED(testing_, drop_late_read_answers);
}

std::string ReadQueue::Ask() {
  QUORATE_CHECK(WantsToAsk());
  ++asked_;
  asked_at_ = now_;
  return prefix_ + std::to_string(QUORATE_INJECTED(testing_, repeat_read_contexts) ? 0 : asked_);
}

void ReadQueue::Answer(std::string_view context, Lsn lsn) {
  if (!context.starts_with(prefix_)) {
    return;
  }
  std::uint64_t question = 0;  // Serves no read, if the context has no number.
  std::from_chars(context.data() + prefix_.size(), context.data() + context.size(), question);
  if (QUORATE_INJECTED(testing_, mistakes_questions())) {
    question = asked_;
  }
  if (question > asked_ ||
      (question < asked_ && QUORATE_INJECTED(testing_, drop_late_read_answers))) {
    return;
  }
  closed_ = std::max(closed_, question);
  FinishBefore(std::ranges::upper_bound(reads_, question, {}, &Read::question), lsn);
}

void ReadQueue::Tick(std::uint32_t extra_ticks) {
  ++now_;
  const auto may_wait = [&](const Read& read) {
    return now_ - read.since < std::uint64_t{options_.wait_ticks_max} + extra_ticks;
  };
  if (const auto end = std::ranges::find_if(reads_, may_wait); end != reads_.begin()) {
    FinishBefore(end, Error(Code::kUnavailable, "no leader confirmed the read in time"));
  }
}

void ReadQueue::FailAll(const Error& error) {
  AskAgain();
  FinishBefore(reads_.end(), error);
}

void ReadQueue::FinishBefore(std::vector<Read>::iterator end, const Result<Lsn>& result) {
  std::vector<Read> finished(std::make_move_iterator(reads_.begin()), std::make_move_iterator(end));
  reads_.erase(reads_.begin(), end);
  for (Read& read : finished) {
    std::move(read.done)(result);
  }
}

}  // namespace quorate::raft
