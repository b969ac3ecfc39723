// DeterministicScheduler lets the threads of a process run one at a time, so that a program with threads, locks and
// sleeps does the same at every run.
//
// Where a thread has to wait, and sometimes where it need not, the seed decides which one continues.
// Time is simulated: it moves a little with every turn, and jumps when all threads wait.
//
// scheduler_libc.cc puts it in the place of the C library's threads, clocks and random numbers. Neither the
// code under test nor its libraries notice.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/testing/prng.h"

namespace quorate::env {

class DeterministicScheduler {
 public:
  using Time = std::chrono::nanoseconds;  // Since the machine of the simulation run was started.
  static constexpr Time kNever = Time::max();

  class Thread;

  // The calling thread, which must be the only one, has the first turn.
  static void Begin(std::uint64_t seed);

  // Null for a thread that runs freely: before Begin(), and after Leave().
  static DeterministicScheduler* Mine();

  Time now() const { return now_; }
  std::uint64_t Random() { return prng_.Next(); }
  // Of all turns so far. Equal seeds give equal digests.
  std::uint64_t digest() const { return digest_; }

  // Takes time, but waits for nothing.
  void Work(Time time) { now_ += time; }
  // Another thread may continue first.
  void Pass();
  // Passes now and then.
  void MayPass();
  // Waits until somebody wakes this place. False: until `deadline`.
  bool WaitAt(const void* place, Time deadline);
  void SleepUntil(Time deadline);
  void WakeOne(const void* place);
  void WakeAll(const void* place);

  // Lets `time` pass in one step, on all clocks, so that every periodic task runs once instead of many times.
  // False: another thread is ready or sleeps, so work is under way that would seem to take so long.
  bool TryLeap(Time time);
  Time leapt() const { return leapt_; }  // In all leaps so far.

  // A new thread, which does not run yet. Its first call is Enter(), its last one is Leave().
  Thread* Add();
  static void Enter(Thread* thread);
  void Leave();

 private:
  using Deadline = std::pair<Time, std::uint64_t>;  // With the number of the thread.

  explicit DeterministicScheduler(std::uint64_t seed) : prng_(seed) {}

  void MakeReady(Thread& thread);
  Thread& TakeNext();
  void GiveTurnTo(Thread& next);
  [[noreturn]] void ReportDeadlock() const;

  // Only the thread whose turn it is touches these.
  Prng prng_;
  Time now_ = std::chrono::hours(1);
  Time leapt_{};
  int sleepers_ = 0;
  std::uint64_t digest_ = 0;
  std::uint64_t last_number_ = 0;
  std::vector<Thread*> ready_;
  std::unordered_map<const void*, std::vector<Thread*>> waiting_;  // By place.
  std::map<Deadline, Thread*> deadlines_;
};

// With scheduler_libc.cc: calls DeterministicScheduler::Begin(). With free_threads.cc: returns null, and threads run as they like.
DeterministicScheduler* BeginScheduling(std::uint64_t seed);

}  // namespace quorate::env
