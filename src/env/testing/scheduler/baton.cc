#include "env/testing/scheduler/baton.h"

#include <linux/futex.h>
#include <sys/auxv.h>
#include <sys/syscall.h>

#include <cerrno>
#include <utility>

#include "base/check.h"

namespace quorate::env {
namespace {

#ifdef __x86_64__

constexpr unsigned long kMayWriteThreadPointer = 1 << 1;  // HWCAP2_FSGSBASE
bool on_one_kernel_thread = (::getauxval(AT_HWCAP2) & kMayWriteThreadPointer) != 0;

std::uint64_t ReadThreadPointer() {
  std::uint64_t pointer = 0;
  asm volatile("rdfsbase %0" : "=r"(pointer));
  return pointer;
}
void WriteThreadPointer(std::uint64_t pointer) {
  asm volatile("wrfsbase %0" : : "r"(pointer) : "memory");
}

// Without the C library: a parked kernel thread must not touch its thread-local data, not even errno.
void CallFutex(std::atomic<int>& word, long operation, long value) {
  long result = SYS_futex;
  asm volatile("xor %%r10d, %%r10d; syscall"
               : "+a"(result)
               : "D"(&word), "S"(operation), "d"(value)
               : "rcx", "r10", "r11", "memory");
}

#else

bool on_one_kernel_thread = false;

std::uint64_t ReadThreadPointer() {
  return 0;
}
void WriteThreadPointer(std::uint64_t /*pointer*/) {
}
void CallFutex(std::atomic<int>& /*word*/, long /*operation*/, long /*value*/) {
}

#endif

void Raise(std::atomic<int>& flag) {
  flag = 1;
  CallFutex(flag, FUTEX_WAKE_PRIVATE, 1);
}
void AwaitRaised(std::atomic<int>& flag) {
  while (flag == 0) {
    CallFutex(flag, FUTEX_WAIT_PRIVATE, 0);
  }
}

void AwaitPosted(::sem_t& semaphore) {
  while (::sem_wait(&semaphore) != 0) {
    QUORATE_CHECK(errno == EINTR);
  }
}

thread_local Baton* arriving = nullptr;
Baton* leaving = nullptr;  // Its stack is free once the next thread runs.

}  // namespace

void Baton::UseKernelThreads() {
  on_one_kernel_thread = false;
}

Baton::Baton() {
  QUORATE_CHECK(::sem_init(&turn_, 0, 0) == 0);
}

void Baton::Hold() {
  thread_pointer_ = on_one_kernel_thread ? ReadThreadPointer() : 0;
  parked_ = 1;
}

void Baton::Arrive() {
  if (!on_one_kernel_thread) {
    AwaitPosted(turn_);
    return;
  }
  thread_pointer_ = ReadThreadPointer();
  arriving = this;
  ::ucontext_t parking{};
  QUORATE_CHECK(::getcontext(&parking) == 0);
  parking.uc_stack = {.ss_sp = parking_.data(), .ss_flags = 0, .ss_size = parking_.size()};
  ::makecontext(&parking, Park, 0);
  ::swapcontext(&context_, &parking);
  Resume();
}

void Baton::Park() {
  Baton& baton = *arriving;
  Raise(baton.parked_);
  AwaitRaised(baton.released_);
  ::setcontext(&baton.context_);
}

// Until its first line, thread-local data is that of the thread before.
void Baton::Resume() {
  WriteThreadPointer(thread_pointer_);
  if (leaving != nullptr) {
    Raise(std::exchange(leaving, nullptr)->released_);
  }
}

void Baton::PassTo(Baton& next) {
  if (!on_one_kernel_thread) {
    QUORATE_CHECK(::sem_post(&next.turn_) == 0);
    AwaitPosted(turn_);
    return;
  }
  AwaitRaised(next.parked_);
  ::swapcontext(&context_, &next.context_);
  Resume();
}

void Baton::LeaveTo(Baton& next) {
  if (!on_one_kernel_thread) {
    QUORATE_CHECK(::sem_post(&next.turn_) == 0);
    return;
  }
  AwaitRaised(next.parked_);
  leaving = this;
  ::swapcontext(&context_, &next.context_);
}

}  // namespace quorate::env
