// AbsenceWatch keeps a read replica from serving requests based on users and names that have
// changed while it was cut off or paused.
//
// It asks for a read barrier of the meta partition twice a second. Each answer lets the access table count as current for
// two seconds from the question on. Without that, every request waits for a barrier of its own.
//
// Safe from any thread. Nothing blocks.
#pragma once

#include <chrono>
#include <functional>

#include "access/access_table.h"
#include "base/callback.h"
#include "base/mutex.h"
#include "cluster/readiness/leader_contact.h"
#include "env/clock.h"

namespace quorate::cluster {

class AbsenceWatch {
 public:
  // All references outlive the AbsenceWatch.
  struct Deps {
    const env::Clock& clock;
    access::AccessTable& access;
    LeaderContact& contact;
    // Asks for a read barrier. The callback reports whether the barrier was passed, and runs before
    // this object is destroyed.
    std::function<void(Callback<bool>)> barrier;
  };
  explicit AbsenceWatch(Deps deps);

  // Asks for a barrier if one is due. Call it every tenth of a second, on one thread.
  void Poll(bool reaches_leader);

 private:
  void Passed(std::chrono::nanoseconds asked_at);

  const Deps deps_;
  std::chrono::nanoseconds asks_at_{0};

  Mutex mutex_;
  // Answers to questions from before this time are ignored.
  std::chrono::nanoseconds counts_from_ QUORATE_GUARDED_BY(mutex_){0};
};

}  // namespace quorate::cluster
