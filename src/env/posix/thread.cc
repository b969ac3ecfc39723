#include "env/thread.h"

#include <pthread.h>

#include <utility>

#include "base/check.h"

namespace quorate::env {
namespace {

thread_local Blocking blocking_of_thread = Blocking::kAllowed;

}  // namespace

Thread::Thread(std::string name, Task task, Blocking blocking)
    : thread_([name = std::move(name), task = std::move(task), blocking]() mutable {
        pthread_setname_np(pthread_self(), name.c_str());
        blocking_of_thread = blocking;
        std::move(task)();
      }) {
}

void AssertMayBlock() {
  QUORATE_CHECK(!kChecksThreads || blocking_of_thread == Blocking::kAllowed);
}

}  // namespace quorate::env
