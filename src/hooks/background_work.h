// BackgroundWork serves the processes that a script for `post-receive` has left running. It reads and drops their
// output, so that no write blocks or kills them, and it keeps their repository until they end.
//
// It never ends a process. Safe from any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <list>
#include <memory>

#include "base/mutex.h"
#include "env/child.h"
#include "env/thread.h"

namespace quorate::hooks {

class BackgroundWork {
 public:
  // Beyond, the work of the oldest script loses its output and its repository.
  static constexpr std::size_t kScriptsMax = 100;

  // `script` has ended. Keeps it and `repository` until its process group is empty, and no process that has left the
  // group has its pipes open.
  void Keep(std::unique_ptr<env::Child> script, std::shared_ptr<const void> repository);

 private:
  struct Watcher {
    ~Watcher() { done = true; }

    std::atomic<bool> done = false;
    env::Thread thread;  // Last, because it uses `done`.
  };

  Mutex mutex_;
  std::list<Watcher> watchers_ QUORATE_GUARDED_BY(mutex_);  // The oldest first.
};

}  // namespace quorate::hooks
