// In the place of scheduler_libc.cc where a sanitizer replaces the same functions, and wants to see threads run
// beside each other.
#include "env/testing/scheduler/scheduler.h"

namespace quorate::env {

DeterministicScheduler* BeginScheduling(std::uint64_t /*seed*/) {
  return nullptr;
}

}  // namespace quorate::env
