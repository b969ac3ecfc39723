// RunningTime is the counter by which data ages: how long the cluster has run. The leader of the meta partition adds the
// time that has passed on env::Clock::SinceBoot(), which no operator can set, and stores the sum in the key
// cluster/running-time. A crash, an outage or a change of leaders only loses time.
//
// A thing is as old as Passed() minus the Stamp() that was taken after it existed. Its true age is never less.
//
// Safe from any thread. All calls read this node's replica, and so may block.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/wait.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

class RunningTime {
 public:
  // The leader stores the counter at least once in this interval.
  static constexpr std::chrono::hours kTickMax{1};

  // All references must outlive this object.
  struct Deps {
    const env::Clock& clock;
    txn::TransactionManager& meta;
    std::string epoch;
    // The interval at which the leader stores the counter. It is capped at kTickMax.
    std::chrono::microseconds tick;
    std::function<bool()> ages_data;
  };
  explicit RunningTime(Deps deps) : deps_(std::move(deps)) {}

  // Returns the counter's epoch, which is one word. A recovery changes it, because it may choose a
  // catalog with another counter. Stamps are valid only in their epoch.
  const std::string& epoch() const { return deps_.epoch; }
  // Returns whether the cluster version lets repositories and archives store stamps. Until then no
  // data is old.
  bool ages_data() const { return deps_.ages_data(); }

  // Returns the stored counter, which is never ahead.
  Result<std::chrono::microseconds> Passed() const;
  // Returns the counter plus the time since the last tick. The result is exact on the leader, and
  // may lack a tick on other nodes.
  Result<std::chrono::microseconds> Estimate(const txn::Snapshot& meta);
  // Returns a time that is never behind. It needs a majority of the meta partition.
  Result<std::chrono::microseconds> Stamp();

  // Every node calls this once a second. The leader stores the counter if a tick is due.
  Status Poll();
  // Makes the leader store the counter at a planned stop, unless less than a second has passed.
  Status Flush(env::Cancelled cancelled = {});

 private:
  // The counter had `value` when this node's clock showed `seen_at`.
  struct Anchor {
    Term term;
    std::chrono::microseconds value;
    std::chrono::nanoseconds seen_at;
  };

  Status TickAfter(std::chrono::microseconds pending, env::Cancelled cancelled);

  const Deps deps_;
  Mutex mutex_;
  std::optional<Anchor> anchor_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
