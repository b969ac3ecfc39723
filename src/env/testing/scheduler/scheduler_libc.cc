// Threads, locks, clocks, random numbers and the processor of the C library, for a program that runs in turns (scheduler.h).
// The linker prefers these functions to those of the C library, in shared libraries too.
//
// Locks are the real ones: as only one thread runs, it is enough to try them. Before DeterministicScheduler::Begin()
// everything is as usual, except that nobody can wait for a condition: there is only one thread.
#include <dlfcn.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sched.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdarg>
#include <cstring>
#include <ctime>
#include <memory>
#include <set>

#include "base/check.h"
#include "env/testing/scheduler/scheduler.h"

// NOLINTBEGIN(performance-no-int-to-ptr): the C library passes pointers as numbers.
namespace {

using quorate::env::DeterministicScheduler;
using std::chrono::nanoseconds;
using std::chrono::seconds;

// 2023-11-14. The monotonic clock never comes near, so a deadline tells which clock it is from.
constexpr DeterministicScheduler::Time kWallStart = seconds(1'700'000'000);

// Nothing is locked for as long, so threads that wait longer wait for each other.
constexpr DeterministicScheduler::Time kLockedMax = std::chrono::minutes(10);
// A condition variable may wake without a reason: here once in so many waits.
constexpr std::uint64_t kWakesForNothing = 50;

template <class Function>
Function* Real(const char* name) {
  void* const found = ::dlsym(RTLD_NEXT, name);
  QUORATE_CHECK(found != nullptr);
  return reinterpret_cast<Function*>(found);
}

DeterministicScheduler::Time ToTime(const timespec& time) {
  return seconds(time.tv_sec) + nanoseconds(time.tv_nsec);
}
timespec ToTimespec(DeterministicScheduler::Time time) {
  const auto whole = std::chrono::duration_cast<seconds>(time);
  return {.tv_sec = whole.count(), .tv_nsec = (time - whole).count()};
}
DeterministicScheduler::Time DeadlineOf(const timespec* time) {
  const DeterministicScheduler::Time deadline = ToTime(*time);
  return deadline >= kWallStart ? deadline - kWallStart : deadline;
}

// --- Threads ---

struct Beginning {
  void* (*run)(void*);
  void* argument;
  DeterministicScheduler::Thread* thread;
};

const void* PlaceOfThread(pthread_t thread) {
  return reinterpret_cast<const void*>(thread);
}

std::set<pthread_t>& Running() {
  static auto* const running = new std::set<pthread_t>;
  return *running;
}

pthread_key_t LastKey();

// The C library calls the destructors of a thread's keys in several rounds. Those of other keys may take
// locks, so the thread keeps its turn until the last round.
void LeaveInLastRound(void* round) {
  const auto next = reinterpret_cast<std::uintptr_t>(round) + 1;
  if (next <= PTHREAD_DESTRUCTOR_ITERATIONS) {
    ::pthread_setspecific(LastKey(), reinterpret_cast<void*>(next));
    return;
  }
  DeterministicScheduler& turns = *DeterministicScheduler::Mine();
  Running().erase(::pthread_self());
  turns.WakeAll(PlaceOfThread(::pthread_self()));
  turns.Leave();
}

pthread_key_t LastKey() {
  static const pthread_key_t key = [] {
    pthread_key_t made = 0;
    QUORATE_CHECK(::pthread_key_create(&made, LeaveInLastRound) == 0);
    return made;
  }();
  return key;
}

void* RunScheduled(void* given) {
  const std::unique_ptr<Beginning> beginning(static_cast<Beginning*>(given));
  DeterministicScheduler::Enter(beginning->thread);
  ::pthread_setspecific(LastKey(), reinterpret_cast<void*>(1));
  return beginning->run(beginning->argument);
}

// --- Locks ---

template <class Lock>
int LockScheduled(DeterministicScheduler& turns, Lock* lock, int (*try_lock)(Lock*)) {
  turns.MayPass();
  const DeterministicScheduler::Time deadline = turns.now() - turns.leapt() + kLockedMax;
  while (true) {
    const int result = try_lock(lock);
    if (result != EBUSY) {
      return result;
    }
    // Otherwise threads wait for each other. Leaps do not count.
    QUORATE_CHECK(turns.WaitAt(lock, deadline + turns.leapt()) ||
                  turns.now() < deadline + turns.leapt());
  }
}

int WaitForCondition(pthread_cond_t* condition, pthread_mutex_t* mutex,
                     DeterministicScheduler::Time deadline) {
  DeterministicScheduler* const turns = DeterministicScheduler::Mine();
  QUORATE_CHECK(turns != nullptr);
  ::pthread_mutex_unlock(mutex);
  bool woken = true;
  if (turns->Random() % kWakesForNothing == 0) {
    turns->Pass();
  } else {
    woken = turns->WaitAt(condition, deadline);
  }
  ::pthread_mutex_lock(mutex);
  return woken ? 0 : ETIMEDOUT;
}

// --- System calls ---

long Fail(int error) {
  errno = error;
  return -1;
}

long Futex(DeterministicScheduler& turns, const int* word, int operation, int value,
           const timespec* time) {
  switch (operation & FUTEX_CMD_MASK) {
    case FUTEX_WAIT:
    case FUTEX_WAIT_BITSET: {
      if (__atomic_load_n(word, __ATOMIC_SEQ_CST) != value) {
        return Fail(EAGAIN);
      }
      DeterministicScheduler::Time deadline = DeterministicScheduler::kNever;
      if (time != nullptr) {
        const bool is_span = (operation & FUTEX_CMD_MASK) == FUTEX_WAIT;
        deadline = is_span ? turns.now() + ToTime(*time) : DeadlineOf(time);
      }
      return turns.WaitAt(word, deadline) ? 0 : Fail(ETIMEDOUT);
    }
    case FUTEX_WAKE:
    case FUTEX_WAKE_BITSET:
      for (int i = 0; value != INT_MAX && i < value; ++i) {
        turns.WakeOne(word);
      }
      if (value == INT_MAX) {
        turns.WakeAll(word);
      }
      return 0;
    default:
      QUORATE_CHECK(false);  // No library here uses another one.
  }
}

// Where a thread waits for an epoll descriptor. Descriptors may share a place.
const void* PlaceOfEpoll(int epoll) {
  static const std::array<char, 1024> places{};
  return &places[static_cast<std::size_t>(epoll) % places.size()];
}

void FillWithRandom(DeterministicScheduler& turns, void* buffer, std::size_t size) {
  for (auto* at = static_cast<char*>(buffer); size > 0;) {
    const std::uint64_t word = turns.Random();
    const std::size_t part = std::min(size, sizeof word);
    std::memcpy(at, &word, part);
    at += part;
    size -= part;
  }
}

}  // namespace

namespace quorate::env {

DeterministicScheduler* BeginScheduling(std::uint64_t seed) {
  DeterministicScheduler::Begin(seed);
  return DeterministicScheduler::Mine();
}

}  // namespace quorate::env

extern "C" {

int pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*run)(void*),
                   void* argument) noexcept {
  static auto* const real = Real<decltype(pthread_create)>("pthread_create");
  DeterministicScheduler* const turns = DeterministicScheduler::Mine();
  if (turns == nullptr) {
    return real(thread, attributes, run, argument);
  }
  auto beginning = std::make_unique<Beginning>(Beginning{run, argument, turns->Add()});
  const int result = real(thread, attributes, RunScheduled, beginning.get());
  QUORATE_CHECK(result == 0);
  static_cast<void>(beginning.release());
  Running().insert(*thread);
  return 0;
}

int pthread_join(pthread_t thread, void** result) {
  static auto* const real = Real<decltype(pthread_join)>("pthread_join");
  if (DeterministicScheduler* const turns = DeterministicScheduler::Mine()) {
    while (Running().contains(thread)) {
      turns->WaitAt(PlaceOfThread(thread), DeterministicScheduler::kNever);
    }
  }
  return real(thread, result);
}

int pthread_once(pthread_once_t* once, void (*run)()) {
  static auto* const real = Real<decltype(pthread_once)>("pthread_once");
  DeterministicScheduler* const turns = DeterministicScheduler::Mine();
  if (turns == nullptr) {
    return real(once, run);
  }
  constexpr int kUnderWay = 1;  // As in glibc, which may see it later.
  constexpr int kDone = 2;
  while (*once == kUnderWay) {
    turns->WaitAt(once, DeterministicScheduler::kNever);
  }
  if (*once != kDone) {
    *once = kUnderWay;
    try {
      run();
    } catch (...) {
      *once = PTHREAD_ONCE_INIT;
      turns->WakeAll(once);
      throw;
    }
    *once = kDone;
    turns->WakeAll(once);
  }
  return 0;
}

int sched_yield() noexcept {
  static auto* const real = Real<decltype(sched_yield)>("sched_yield");
  DeterministicScheduler* const turns = DeterministicScheduler::Mine();
  if (turns == nullptr) {
    return real();
  }
  turns->Pass();
  return 0;
}

// RocksDB divides its memory by processor, and fills it differently on each.
int sched_getcpu() noexcept {
  static auto* const real = Real<decltype(sched_getcpu)>("sched_getcpu");
  return DeterministicScheduler::Mine() == nullptr ? real() : 0;
}

int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  static auto* const real = Real<decltype(pthread_mutex_lock)>("pthread_mutex_lock");
  DeterministicScheduler* const turns = DeterministicScheduler::Mine();
  return turns == nullptr ? real(mutex) : LockScheduled(*turns, mutex, pthread_mutex_trylock);
}
int pthread_mutex_unlock(pthread_mutex_t* mutex) noexcept {
  static auto* const real = Real<decltype(pthread_mutex_unlock)>("pthread_mutex_unlock");
  const int result = real(mutex);
  if (DeterministicScheduler* const turns = DeterministicScheduler::Mine()) {
    turns->WakeOne(mutex);
  }
  return result;
}

int pthread_rwlock_rdlock(pthread_rwlock_t* lock) noexcept {
  static auto* const real = Real<decltype(pthread_rwlock_rdlock)>("pthread_rwlock_rdlock");
  DeterministicScheduler* const turns = DeterministicScheduler::Mine();
  return turns == nullptr ? real(lock) : LockScheduled(*turns, lock, pthread_rwlock_tryrdlock);
}
int pthread_rwlock_wrlock(pthread_rwlock_t* lock) noexcept {
  static auto* const real = Real<decltype(pthread_rwlock_wrlock)>("pthread_rwlock_wrlock");
  DeterministicScheduler* const turns = DeterministicScheduler::Mine();
  return turns == nullptr ? real(lock) : LockScheduled(*turns, lock, pthread_rwlock_trywrlock);
}
int pthread_rwlock_unlock(pthread_rwlock_t* lock) noexcept {
  static auto* const real = Real<decltype(pthread_rwlock_unlock)>("pthread_rwlock_unlock");
  const int result = real(lock);
  if (DeterministicScheduler* const turns = DeterministicScheduler::Mine()) {
    turns->WakeAll(lock);
  }
  return result;
}

int pthread_cond_wait(pthread_cond_t* condition, pthread_mutex_t* mutex) {
  return WaitForCondition(condition, mutex, DeterministicScheduler::kNever);
}
int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                           const timespec* deadline) {
  return WaitForCondition(condition, mutex, DeadlineOf(deadline));
}
int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t /*clock*/,
                           const timespec* deadline) {
  return WaitForCondition(condition, mutex, DeadlineOf(deadline));
}
int pthread_cond_signal(pthread_cond_t* condition) noexcept {
  if (DeterministicScheduler* const turns = DeterministicScheduler::Mine()) {
    turns->WakeOne(condition);
  }
  return 0;
}
int pthread_cond_broadcast(pthread_cond_t* condition) noexcept {
  if (DeterministicScheduler* const turns = DeterministicScheduler::Mine()) {
    turns->WakeAll(condition);
  }
  return 0;
}

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  static auto* const real = Real<decltype(clock_gettime)>("clock_gettime");
  DeterministicScheduler* const turns = DeterministicScheduler::Mine();
  if (turns == nullptr || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID) {
    return real(clock, time);
  }
  turns->Work(nanoseconds(100));  // Whoever looks at the clock until it has moved comes to an end.
  const bool is_wall = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
  *time = ToTimespec(turns->now() + (is_wall ? kWallStart : DeterministicScheduler::Time(0)));
  return 0;
}
int gettimeofday(timeval* __restrict time, void* __restrict /*zone*/) noexcept {
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  *time = {.tv_sec = now.tv_sec, .tv_usec = now.tv_nsec / 1000};
  return 0;
}
time_t time(time_t* result) noexcept {
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  if (result != nullptr) {
    *result = now.tv_sec;
  }
  return now.tv_sec;
}

int nanosleep(const timespec* span, timespec* left) {
  static auto* const real = Real<decltype(nanosleep)>("nanosleep");
  DeterministicScheduler* const turns = DeterministicScheduler::Mine();
  if (turns == nullptr) {
    return real(span, left);
  }
  turns->SleepUntil(turns->now() + ToTime(*span));
  return 0;
}
int clock_nanosleep(clockid_t clock, int flags, const timespec* time, timespec* left) {
  static auto* const real = Real<decltype(clock_nanosleep)>("clock_nanosleep");
  DeterministicScheduler* const turns = DeterministicScheduler::Mine();
  if (turns == nullptr) {
    return real(clock, flags, time, left);
  }
  turns->SleepUntil(flags == TIMER_ABSTIME ? DeadlineOf(time) : turns->now() + ToTime(*time));
  return 0;
}
int usleep(useconds_t span) {
  const timespec time = ToTimespec(std::chrono::microseconds(span));
  return ::nanosleep(&time, nullptr);
}

// Enough for Asio without sockets. It interrupts a wait with epoll_ctl(), and without a timer descriptor it
// gives its next deadline to epoll_wait().
int timerfd_create(clockid_t clock, int flags) noexcept {
  static auto* const real = Real<decltype(timerfd_create)>("timerfd_create");
  return DeterministicScheduler::Mine() == nullptr ? real(clock, flags)
                                                   : static_cast<int>(Fail(ENOSYS));
}
int epoll_ctl(int epoll, int operation, int file, epoll_event* event) noexcept {
  static auto* const real = Real<int(int, int, int, epoll_event*)>("epoll_ctl");
  if (DeterministicScheduler* const turns = DeterministicScheduler::Mine()) {
    turns->WakeAll(PlaceOfEpoll(epoll));
  }
  return real(epoll, operation, file, event);
}
int epoll_wait(int epoll, epoll_event* events, int events_max, int timeout_ms) {
  static auto* const real = Real<int(int, epoll_event*, int, int)>("epoll_wait");
  DeterministicScheduler* const turns = DeterministicScheduler::Mine();
  const int ready = real(epoll, events, events_max, turns == nullptr ? timeout_ms : 0);
  if (turns == nullptr || ready != 0 || timeout_ms == 0) {
    return ready;
  }
  turns->WaitAt(PlaceOfEpoll(epoll), timeout_ms < 0
                                         ? DeterministicScheduler::kNever
                                         : turns->now() + std::chrono::milliseconds(timeout_ms));
  return real(epoll, events, events_max, 0);
}

ssize_t getrandom(void* buffer, std::size_t size, unsigned flags) {
  static auto* const real = Real<decltype(getrandom)>("getrandom");
  DeterministicScheduler* const turns = DeterministicScheduler::Mine();
  if (turns == nullptr) {
    return real(buffer, size, flags);
  }
  FillWithRandom(*turns, buffer, size);
  return static_cast<ssize_t>(size);
}

long syscall(long number, ...) noexcept {
  static auto* const real = Real<decltype(syscall)>("syscall");
  va_list list;
  va_start(list, number);
  long a[6];
  for (long& argument : a) {
    argument = va_arg(list, long);
  }
  va_end(list);
  if (DeterministicScheduler* const turns = DeterministicScheduler::Mine()) {
    if (number == SYS_futex) {
      return Futex(*turns, reinterpret_cast<const int*>(a[0]), static_cast<int>(a[1]),
                   static_cast<int>(a[2]), reinterpret_cast<const timespec*>(a[3]));
    }
    if (number == SYS_getrandom) {
      FillWithRandom(*turns, reinterpret_cast<void*>(a[0]), static_cast<std::size_t>(a[1]));
      return a[1];
    }
  }
  return real(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}

}  // extern "C"
// NOLINTEND(performance-no-int-to-ptr)
