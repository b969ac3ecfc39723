#include "env/stage_times.h"

#include <algorithm>
#include <utility>

namespace quorate::env {
namespace {

thread_local StageTimes* times_of_thread = nullptr;

}  // namespace

void StageTimes::Begin(const Clock& clock) {
  clock_ = &clock;
  began_ = clock.Monotonic().count();
  std::ranges::fill(spent_, 0);
}

void StageTimes::Add(Stage stage, std::chrono::nanoseconds time) {
  spent_.at(std::to_underlying(stage)) += time.count();
}

std::chrono::nanoseconds StageTimes::elapsed() const {
  const Clock* const clock = clock_;
  return std::chrono::nanoseconds(clock == nullptr ? 0 : clock->Monotonic().count() - began_);
}

// A stage is negative while it runs, if an inner stage has taken its own time out of it.
std::chrono::nanoseconds StageTimes::of(Stage stage) const {
  return std::chrono::nanoseconds(std::max<std::int64_t>(spent_.at(std::to_underlying(stage)), 0));
}

StageTimes::OnThisThread::OnThisThread(StageTimes& times) {
  times_of_thread = &times;
}

StageTimes::OnThisThread::~OnThisThread() {
  times_of_thread = nullptr;
}

StageTimer::StageTimer(Stage stage)
    : times_(std::exchange(times_of_thread, nullptr)),
      stage_(stage),
      began_(times_ == nullptr ? std::chrono::nanoseconds() : times_->elapsed()),
      is_of_thread_(true) {
}

StageTimer::~StageTimer() {
  if (times_ == nullptr) {
    return;
  }
  times_->Add(stage_, times_->elapsed() - began_);
  if (is_of_thread_) {
    times_of_thread = times_;
  }
}

}  // namespace quorate::env
