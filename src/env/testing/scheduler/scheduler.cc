#include "env/testing/scheduler/scheduler.h"

#include <malloc.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <memory>

#include "base/check.h"
#include "env/testing/scheduler/baton.h"

namespace quorate::env {

class DeterministicScheduler::Thread {
 public:
  explicit Thread(std::uint64_t number) : number_(number) {}

  std::uint64_t number() const { return number_; }

  const void* place = nullptr;  // Where it waits.
  Time deadline = kNever;
  bool woken = false;
  Baton baton;

 private:
  const std::uint64_t number_;
};

namespace {

// What a turn costs at most, whatever it does. Less than a disk or a network needs, and enough for a
// deadline to pass while threads are busy.
constexpr DeterministicScheduler::Time kTurnMax = std::chrono::microseconds(20);

constexpr std::uint64_t kPassOneIn = 20;

DeterministicScheduler* turns = nullptr;
thread_local DeterministicScheduler::Thread* self = nullptr;

}  // namespace

void DeterministicScheduler::Begin(std::uint64_t seed) {
  QUORATE_CHECK(turns == nullptr);
  auto* const begun =
      new DeterministicScheduler(seed);  // Never destroyed: threads may outlive main().
  // One heap that never shrinks, because fresh pages are dear.
  // NOLINTBEGIN(concurrency-mt-unsafe): there is one thread.
  ::mallopt(M_ARENA_MAX, 1);
  ::mallopt(M_MMAP_THRESHOLD, 32 << 20);
  ::mallopt(M_TRIM_THRESHOLD, 1 << 30);
  // NOLINTEND(concurrency-mt-unsafe)
  self = begun->Add();
  self->baton.Hold();
  std::erase(begun->ready_, self);
  turns = begun;
}

DeterministicScheduler* DeterministicScheduler::Mine() {
  return self == nullptr ? nullptr : turns;
}

DeterministicScheduler::Thread* DeterministicScheduler::Add() {
  return ready_.emplace_back(new Thread(++last_number_));
}

void DeterministicScheduler::Enter(Thread* thread) {
  thread->baton.Arrive();
  self = thread;
}

void DeterministicScheduler::Leave() {
  Thread& next = TakeNext();
  const std::unique_ptr<Thread> leaving(std::exchange(self, nullptr));
  leaving->baton.LeaveTo(next.baton);
}

void DeterministicScheduler::Pass() {
  ready_.push_back(self);
  GiveTurnTo(TakeNext());
}

void DeterministicScheduler::MayPass() {
  if (prng_.OneIn(kPassOneIn)) {
    Pass();
  }
}

bool DeterministicScheduler::WaitAt(const void* place, Time deadline) {
  self->place = place;
  self->deadline = deadline;
  self->woken = false;
  waiting_[place].push_back(self);
  if (deadline != kNever) {
    deadlines_.emplace(Deadline(deadline, self->number()), self);
  }
  GiveTurnTo(TakeNext());
  return self->woken;
}

void DeterministicScheduler::SleepUntil(Time deadline) {
  const char place = 0;
  ++sleepers_;
  WaitAt(&place, deadline);
  --sleepers_;
}

bool DeterministicScheduler::TryLeap(Time time) {
  if (!ready_.empty() || sleepers_ > 0) {
    return false;
  }
  now_ += time;
  leapt_ += time;
  return true;
}

void DeterministicScheduler::WakeOne(const void* place) {
  if (const auto there = waiting_.find(place); there != waiting_.end()) {
    Thread& chosen = *there->second[prng_.Below(there->second.size())];
    chosen.woken = true;
    MakeReady(chosen);
  }
}

void DeterministicScheduler::WakeAll(const void* place) {
  while (waiting_.contains(place)) {
    WakeOne(place);
  }
}

void DeterministicScheduler::MakeReady(Thread& thread) {
  const auto there = waiting_.find(thread.place);
  std::erase(there->second, &thread);
  if (there->second.empty()) {
    waiting_.erase(there);
  }
  if (thread.deadline != kNever) {
    deadlines_.erase({thread.deadline, thread.number()});
  }
  ready_.push_back(&thread);
}

DeterministicScheduler::Thread& DeterministicScheduler::TakeNext() {
  now_ += Time(prng_.Below(kTurnMax.count()));
  if (ready_.empty()) {
    if (deadlines_.empty()) {
      ReportDeadlock();
    }
    now_ = std::max(now_, deadlines_.begin()->first.first);
  }
  while (!deadlines_.empty() && deadlines_.begin()->first.first <= now_) {
    MakeReady(*deadlines_.begin()->second);
  }
  Thread*& chosen = ready_[prng_.Below(ready_.size())];
  Thread& next = *std::exchange(chosen, ready_.back());
  ready_.pop_back();
  digest_ = digest_ * 1'099'511'628'211 + next.number() + static_cast<std::uint64_t>(now_.count());
  return next;
}

void DeterministicScheduler::GiveTurnTo(Thread& next) {
  if (&next != self) {
    self->baton.PassTo(next.baton);
  }
}

void DeterministicScheduler::ReportDeadlock() const {
  std::fprintf(stderr, "deadlock: all threads wait for each other:");
  for (const auto& [place, threads] : waiting_) {
    for (const Thread* thread : threads) {
      std::fprintf(stderr, " %llu at %p", static_cast<unsigned long long>(thread->number()), place);
    }
  }
  std::fputc('\n', stderr);
  std::abort();
}

}  // namespace quorate::env
