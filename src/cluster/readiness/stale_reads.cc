#include "cluster/readiness/stale_reads.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace quorate::cluster {
namespace {

constexpr NodeId kDirectoryContact{};  // No node has this id.
// A restart or a short cut makes no read stale.
constexpr std::chrono::seconds kLostAfter(5);
// An operator may allow stale reads only when the outage has begun.
constexpr std::chrono::minutes kSavePeriodWhileOff(1);

}  // namespace

StaleReads::StaleReads(Deps deps)
    : deps_(std::move(deps)), begun_(deps_.clock.Monotonic()), saved_at_(begun_) {
}

std::chrono::seconds StaleReads::Now() const {
  return std::chrono::floor<std::chrono::seconds>(deps_.clock.WallUnix());
}

Status StaleReads::Load() {
  saved_ = QUORATE_TRY(deps_.records.ReadContacts());
  const MutexLock lock(mutex_);
  contacts_ = saved_;
  return Ok();
}

Status StaleReads::Note(const std::vector<NodeId>& others,
                        std::optional<std::chrono::nanoseconds> confirmed) {
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  std::vector<NodeId> reached = others;
  std::erase_if(reached, std::not_fn(deps_.reaches));
  LocalRecords::Contacts contacts;
  {
    const MutexLock lock(mutex_);
    for (const NodeId node : reached) {
      contacts_[node] = Now();
      reached_[node] = now;
    }
    if (confirmed && confirmed != std::exchange(confirmed_, confirmed)) {
      contacts_[kDirectoryContact] =
          Now() - std::chrono::ceil<std::chrono::seconds>(now - *confirmed);
    }
    contacts = contacts_;
  }
  const bool is_due = deps_.age_max.count() > 0 || now - saved_at_ >= kSavePeriodWhileOff;
  if (is_due && !others.empty() && contacts != saved_) {
    QUORATE_TRY(deps_.records.SaveContacts(contacts));
    saved_ = std::move(contacts);
    saved_at_ = now;
  }
  return Ok();
}

bool StaleReads::HasLost(const std::vector<NodeId>& voters) const {
  const std::chrono::nanoseconds since = deps_.clock.Monotonic() - deps_.pace.Extend(kLostAfter);
  const auto is_lost = [&](NodeId node) {
    if (node == deps_.self || deps_.reaches(node)) {
      return false;
    }
    const MutexLock lock(mutex_);
    const auto last = reached_.find(node);
    return (last == reached_.end() ? begun_ : last->second) < since;
  };
  return !voters.empty() && 2 * std::ranges::count_if(voters, is_lost) >= std::ssize(voters);
}

std::optional<std::chrono::seconds> StaleReads::LastMajority(
    const std::vector<NodeId>& voters) const {
  std::vector<std::chrono::seconds> times;
  for (const NodeId node : voters) {
    if (node == deps_.self) {
      times.push_back(Now());
    } else if (const auto contact = contacts_.find(node); contact != contacts_.end()) {
      times.push_back(contact->second);
    }
  }
  std::ranges::sort(times, std::greater());
  const std::size_t decisive = voters.size() / 2;
  return decisive < times.size() ? std::optional(times[decisive]) : std::nullopt;
}

std::optional<std::chrono::seconds> StaleReads::AgeOf(const std::vector<NodeId>& group,
                                                      const std::vector<NodeId>& directory) const {
  if (deps_.age_max.count() == 0 || !HasLost(group)) {
    return std::nullopt;
  }
  const bool has_lost_directory = HasLost(directory);
  const MutexLock lock(mutex_);
  std::optional<std::chrono::seconds> last = LastMajority(group);
  if (has_lost_directory) {
    // Contact alone does not show that the node has learned of revocations and deletions.
    const auto confirmed = contacts_.find(kDirectoryContact);
    if (confirmed == contacts_.end()) {
      return std::nullopt;
    }
    last = std::min(last.value_or(confirmed->second), confirmed->second);
  }
  // A time in the future shows that the clock was set back, so the age is unknown.
  const std::chrono::seconds now = Now();
  return last && *last <= now && now - *last <= deps_.age_max ? std::optional(now - *last)
                                                              : std::nullopt;
}

}  // namespace quorate::cluster
