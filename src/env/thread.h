// A thread outside of the pools: for an event loop, or to watch a call that may hang.
#pragma once

#include <string>
#include <thread>

#include "env/strand.h"

namespace quorate::env {

enum class Blocking : bool { kAllowed, kForbidden };

// Destruction and assignment join the thread.
class Thread {
 public:
  Thread() = default;
  // `name` has at most 15 characters. Throws std::system_error if the system refuses a thread.
  Thread(std::string name, Task task, Blocking blocking = Blocking::kAllowed);

  void Detach() { thread_.detach(); }

 private:
  std::jthread thread_;
};

// In builds with tests, aborts on a thread that must not block.
void AssertMayBlock();

}  // namespace quorate::env
