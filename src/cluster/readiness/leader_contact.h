// LeaderContact reports whether this node can serve clients: it must be in contact with the node
// that leads the catalog. A node that is cut off, or that has lost too many others, has no such
// leader.
//
// A change of leader takes up to three seconds on fast nodes, and clients wait for it. Only a longer time counts.
//
// For the first seconds after its start, a node counts as in contact. After a full stop, an orchestrator may
// start the next node only when this one is ready, and there is no leader before that.
//
// Safe from any thread.
#pragma once

#include <atomic>
#include <chrono>

#include "base/result.h"
#include "env/clock.h"
#include "txn/pace.h"

namespace quorate::cluster {

class LeaderContact {
 public:
  // Both arguments outlive the LeaderContact.
  LeaderContact(const env::Clock& clock, const txn::Pace& pace)
      : clock_(clock), pace_(pace), begun_(clock.Monotonic()) {}

  // Records whether the node is in contact with the leader now. Call it several times a second.
  void Note(bool in_contact);

  // Fails with kUnavailable if the node has had no contact with the leader for some seconds.
  Status Check() const;

 private:
  static constexpr std::chrono::nanoseconds::rep kNever = -1;

  const env::Clock& clock_;
  const txn::Pace& pace_;
  const std::chrono::nanoseconds begun_;
  std::atomic<std::chrono::nanoseconds::rep> last_{kNever};
};

}  // namespace quorate::cluster
