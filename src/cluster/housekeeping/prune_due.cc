#include "cluster/housekeeping/prune_due.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <vector>

#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition_times.h"
#include "consensus/conf_state.h"
#include "git/rules/held_refs.h"
#include "txn/lfs_records.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::hours kPruneEvery(24);
constexpr std::chrono::hours kRoundEvery(1);
constexpr int kOpenedAtOnce = 5;

struct ChangeTimes {
  std::chrono::microseconds first;
  std::chrono::microseconds last;
};
// Of references. kNotFound: there were none.
Result<ChangeTimes> FindChangeTimes(const txn::Snapshot& snapshot) {
  const std::optional<Lsn> first = QUORATE_TRY(
      snapshot.FindChangeAfter(kFirstRepository, Lsn{0}, txn::ChangeKinds::kWithoutLfs));
  std::vector<txn::RefEvent> newest;
  QUORATE_TRY(snapshot.ForEachEvent(kFirstRepository, [&newest](const txn::RefEvent& event) {
    if (event.after || !git::IsHeldRef(event.name)) {  // Otherwise it may be the work of pruning.
      newest.push_back(event);
    }
    return newest.empty();
  }));
  const std::vector<txn::RefEvent> oldest =
      first ? QUORATE_TRY(snapshot.EventsOf(kFirstRepository, *first)) : newest;
  if (newest.empty()) {
    return Error(Code::kNotFound, "no reference was changed");
  }
  // The first change may be one of the configuration alone.
  const txn::RefEvent& begin = oldest.empty() ? newest.front() : oldest.front();
  return ChangeTimes{.first = std::chrono::microseconds(begin.time_unix_micros),
                     .last = std::chrono::microseconds(newest.front().time_unix_micros)};
}

// The same with LFS files, which may arrive without a push.
Result<ChangeTimes> FindTimesWithLfs(const txn::Snapshot& snapshot) {
  Result<ChangeTimes> times = FindChangeTimes(snapshot);
  QUORATE_TRY(txn::ForEachLfsFile(snapshot, [&times](const txn::LfsFile& file) {
    const std::chrono::microseconds added(file.added_unix_micros);
    times = ChangeTimes{.first = times ? std::min(times->first, added) : added,
                        .last = times ? std::max(times->last, added) : added};
    return Ok();
  }));
  return times;
}

}  // namespace

bool IsPruneDue(const txn::Snapshot& snapshot, std::optional<std::chrono::microseconds> last,
                std::chrono::microseconds grace, std::chrono::microseconds now) {
  if (last && now < *last + kPruneEvery) {
    return false;
  }
  const Result<ChangeTimes> changes = FindTimesWithLfs(snapshot);
  return changes && changes->first + grace <= now && (!last || *last <= changes->last + grace);
}

void PruneSweep::Continue(std::size_t polls_max) {
  if (deps_.env.clock.Monotonic() < next_round_) {
    return;
  }
  int opened = 0;
  const auto next = deps_.catalog.ListAfter(after_, polls_max);
  for (const auto& [name, record] : next) {
    if (opened == kOpenedAtOnce) {
      return;
    }
    after_ = name;
    if (record.state != CatalogRecord::State::kReady || deps_.registry.Find(record.partition)) {
      continue;
    }
    const Result<bool> due = IsDue(record.partition);
    if (due && *due) {
      deps_.repositories.Wake(record.partition);
      ++opened;
    }
  }
  if (next.size() < polls_max) {
    after_.clear();
    next_round_ = deps_.env.clock.Monotonic() + kRoundEvery;
  }
}

Result<bool> PruneSweep::IsDue(PartitionId partition) const {
  const PartitionId number = deps_.records.StoredAs(partition);
  const log::Member stored = QUORATE_TRY(deps_.stores.logs->FindMember(number));
  const auto conf = QUORATE_TRY(consensus::ConfState::Decode(stored.conf_state));
  const NodeId self = NodeOf(stored.identity.replica);
  const std::vector<NodeId> nodes = NodesOf(conf.voters);
  const bool ours =
      std::ranges::none_of(nodes, [&](NodeId node) { return node < self && deps_.is_alive(node); });
  if (!ours) {
    return false;
  }
  const txn::Snapshot snapshot = QUORATE_TRY(txn::Snapshot::Take(number, *deps_.stores.store));
  return IsPruneDue(snapshot, ReadTime(deps_.env.files, deps_.find_root(number) + kPrunedFile),
                    deps_.grace, deps_.env.clock.WallUnix());
}

}  // namespace quorate::cluster
