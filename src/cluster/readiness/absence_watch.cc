#include "cluster/readiness/absence_watch.h"

#include <utility>

namespace quorate::cluster {
namespace {

constexpr std::chrono::milliseconds kBarrierEvery(500);
// A change of access waits so long for a silent node before it names that node as not told.
constexpr std::chrono::seconds kBarrierHolds(2);

}  // namespace

AbsenceWatch::AbsenceWatch(Deps deps) : deps_(std::move(deps)) {
  deps_.access.AllowUnconfirmed();  // The time may end while a request is being authenticated.
  deps_.access.ExpireAt(std::chrono::nanoseconds::min());
}

void AbsenceWatch::Poll(bool reaches_leader) {
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  if (!reaches_leader) {
    const MutexLock lock(mutex_);
    counts_from_ = asks_at_ = now;
    deps_.access.ExpireAt(std::chrono::nanoseconds::min());
  } else if (now >= asks_at_) {
    asks_at_ = now + kBarrierEvery;
    deps_.barrier([this, now](bool passed) {
      if (passed) {
        Passed(now);
      }
    });
  }
}

// A learner believes in a leader that has lost its majority, so only an answer shows contact.
void AbsenceWatch::Passed(std::chrono::nanoseconds asked_at) {
  const MutexLock lock(mutex_);
  if (asked_at >= counts_from_) {
    counts_from_ = asked_at;
    deps_.contact.Note(/*in_contact=*/true);
    deps_.access.Confirm();
    deps_.access.ExpireAt(asked_at + kBarrierHolds);
  }
}

}  // namespace quorate::cluster
