// Baton passes the right to run from one thread to another, for DeterministicScheduler.
//
// Through the kernel that costs more than most turns do. So on x86-64 the first thread of the process runs all others,
// each on its own stack and with its own thread-local data, while their kernel threads sleep. Either way the
// threads do the same.
#pragma once

#include <semaphore.h>
#include <ucontext.h>

#include <array>
#include <atomic>
#include <cstdint>

namespace quorate::env {

class Baton {
 public:
  // Each thread runs on its own kernel thread, where a debugger finds it. Before the first Baton is made.
  static void UseKernelThreads();

  Baton();
  Baton(const Baton&) = delete;
  Baton& operator=(const Baton&) = delete;

  // One of these is the first call of a thread. Arrive() returns when the thread gets the baton.
  void Hold();
  void Arrive();
  // Returns when the thread has the baton again.
  void PassTo(Baton& next);
  // The last call. Afterwards the thread runs beside the others.
  void LeaveTo(Baton& next);

 private:
  static void Park();
  void Resume();

  ::sem_t turn_{};  // With kernel threads.

  ::ucontext_t context_{};  // Where the thread continues.
  std::uint64_t thread_pointer_ = 0;
  std::atomic<int> parked_{0};          // Its kernel thread has left its stack,
  std::atomic<int> released_{0};        // and may return to it.
  std::array<char, 32 << 10> parking_;  // The stack of the kernel thread meanwhile.
};

}  // namespace quorate::env
