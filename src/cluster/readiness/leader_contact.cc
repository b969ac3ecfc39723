#include "cluster/readiness/leader_contact.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kWithoutLeaderMax(5);
// Longer than the ten seconds between the probes of Kubernetes. docs/operating/timings.md states it.
constexpr std::chrono::nanoseconds kAfterStartMax = std::chrono::seconds(12);

}  // namespace

void LeaderContact::Note(bool in_contact) {
  if (in_contact) {
    last_ = clock_.Monotonic().count();
  }
}

Status LeaderContact::Check() const {
  const std::chrono::nanoseconds::rep last = last_;
  const std::chrono::nanoseconds now = clock_.Monotonic();
  if (last == kNever ? now - begun_ <= kAfterStartMax
                     : now - std::chrono::nanoseconds(last) <= pace_.Extend(kWithoutLeaderMax)) {
    return Ok();
  }
  return Error(Code::kUnavailable,
               "this node is cut off from most other nodes of its cluster, or too few of them run");
}

}  // namespace quorate::cluster
