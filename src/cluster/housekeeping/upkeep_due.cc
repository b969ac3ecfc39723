#include "cluster/housekeeping/upkeep_due.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "cluster/partition/kept_tips.h"
#include "cluster/partition/partition.h"
#include "cluster/partition/partition_times.h"
#include "objects/stored_packs.h"

namespace quorate::cluster {
namespace {

using std::chrono::microseconds;

constexpr std::chrono::hours kPruneEvery(24);
constexpr std::chrono::hours kStampChangeAfter(1);
constexpr std::chrono::hours kRepackClosedAfter(1);
// Removed objects stay in a pack that a fork shares, and may go once that fork is deleted.
constexpr std::chrono::weeks kReviewSharedEvery(1);

// Of references, the configuration or LFS.
Result<microseconds> FindTimeOfChange(const txn::Snapshot& snapshot, Lsn lsn) {
  if (const auto events = QUORATE_TRY(snapshot.EventsFrom(kFirstRepository, lsn, 0, 1));
      !events.empty()) {
    return microseconds(events.front().time_unix_micros);
  }
  if (const auto events = QUORATE_TRY(snapshot.ConfigEventsOf(kFirstRepository, lsn));
      !events.empty()) {
    return microseconds(events.front().time_unix_micros);
  }
  const std::vector<txn::LfsEvent> events = QUORATE_TRY(snapshot.LfsEventsOf(lsn));
  return microseconds(events.empty() ? 0 : events.front().time_unix_micros);
}

// The first change whose age will let a pruning remove something.
Result<std::optional<Lsn>> FindNextToAge(const txn::Snapshot& snapshot, const PruneRecord& record) {
  const std::optional<Lsn> next =
      QUORATE_TRY(snapshot.FindChangeAfter(kFirstRepository, record.last.done));
  return next && *next <= QUORATE_TRY(FindReadByConsumers(snapshot)) ? next : std::nullopt;
}

Result<bool> IsStampDue(const txn::Snapshot& snapshot, const PruneRecord& record, microseconds now,
                        const env::WallClock& wall) {
  if (!record.stamps.empty() && now < record.stamps.back().at + kPruneEvery) {
    return false;
  }
  const std::optional<Lsn> change = QUORATE_TRY(FindUnstamped(snapshot, record));
  return change &&
         wall.HasPassed(QUORATE_TRY(FindTimeOfChange(snapshot, *change)), kStampChangeAfter);
}

}  // namespace

Result<PruneDue> FindPruneDue(const txn::Snapshot& snapshot, microseconds grace,
                              const RunningTime& time, const env::WallClock& wall) {
  if (!time.ages_data()) {
    return PruneDue();
  }
  const microseconds now = QUORATE_TRY(time.Passed());
  const PruneRecord record = QUORATE_TRY(ReadPruneRecord(snapshot, time.epoch()));
  const std::optional<Lsn> next = QUORATE_TRY(FindNextToAge(snapshot, record));
  std::optional<microseconds> due;
  if (next && grace.count() == 0) {
    due = now;
  } else if (const auto stamp = next ? record.FindStampOf(*next) : std::nullopt) {
    due = stamp->at + grace;
  }
  if (due && record.last.unix_time.count() != 0) {
    due = std::max<microseconds>(*due, record.last.at + kPruneEvery);
  }
  return PruneDue{
      .late = due && *due <= now ? std::optional(now - *due) : std::nullopt,
      .needs_stamp = grace.count() > 0 && QUORATE_TRY(IsStampDue(snapshot, record, now, wall))};
}

Result<PruneRecord::Run> PlanPruning(const txn::Snapshot& snapshot, microseconds grace,
                                     const RunningTime& time, const env::WallClock& wall) {
  const Lsn old = QUORATE_TRY(FindLastOld(snapshot, time, grace));
  return PruneRecord::Run{.unix_time = wall.Now(),
                          .at = QUORATE_TRY(time.Passed()),
                          .done = std::min(old, QUORATE_TRY(FindReadByConsumers(snapshot)))};
}

Result<DueTime> FindRepackDue(const txn::Snapshot& snapshot, env::FileSystem& files,
                              const std::string& root, const objects::ObjectStoreOptions& options,
                              microseconds now) {
  const bool has_dropped = files.Exists(fmt::format("{}/objects/{}", root, objects::kDroppedFile));
  if (!has_dropped && !QUORATE_TRY(objects::GainsByRepack(files, root, options))) {
    return DueTime();
  }
  const std::vector<txn::RefEvent> newest = QUORATE_TRY(snapshot.History(kFirstRepository, "", 1));
  microseconds changed(0);
  for (const microseconds time :
       {QUORATE_TRY(ReadPruneRecord(snapshot, "")).last.unix_time,
        microseconds(newest.empty() ? 0 : newest.front().time_unix_micros)}) {
    changed = env::WallClock::IsFarAhead(time, now) ? changed : std::max(changed, time);
  }
  const DueTime tried = ReadTime(files, root + kRepackTriedFile);
  if (tried && *tried >= changed && !env::WallClock::IsFarAhead(*tried, now)) {
    return has_dropped ? DueTime(*tried + kReviewSharedEvery) : DueTime();
  }
  if (changed.count() == 0) {
    return DueTime(now);
  }
  return DueTime(has_dropped ? changed : changed + kRepackClosedAfter);
}

}  // namespace quorate::cluster
