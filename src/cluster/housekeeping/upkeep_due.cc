#include "cluster/housekeeping/upkeep_due.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "cluster/partition/kept_tips.h"
#include "cluster/partition/partition.h"
#include "cluster/partition/partition_times.h"
#include "env/wall_clock.h"
#include "objects/stored_packs.h"
#include "txn/lfs_records.h"

namespace quorate::cluster {
namespace {

using std::chrono::microseconds;

constexpr std::chrono::hours kPruneEvery(24);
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

// When the changes after `record.done` begin to keep nothing.
Result<DueTime> FindEndOfGrace(const txn::Snapshot& snapshot, const PruneRecord& record,
                               microseconds grace, microseconds now) {
  const std::optional<Lsn> next =
      QUORATE_TRY(snapshot.FindChangeAfter(kFirstRepository, record.done));
  if (!next) {
    return DueTime();
  }
  microseconds time = QUORATE_TRY(FindTimeOfChange(snapshot, *next));
  if (env::WallClock::IsFarAhead(time, now)) {
    if (*next > record.seen) {
      return DueTime(now);  // A pruning records that it exists, which starts its time.
    }
    time = record.seen_at;
  }
  if (*next <= QUORATE_TRY(FindReadByConsumers(snapshot))) {
    return DueTime(time + grace);
  }
  // A consumer keeps objects, but no LFS file without a pointer.
  const bool has_new_files = QUORATE_TRY(snapshot.LfsVersion()) > record.seen;
  return has_new_files ? DueTime(std::max(time, record.time) + grace) : DueTime();
}

}  // namespace

Result<DueTime> FindPruneDue(const txn::Snapshot& snapshot, microseconds grace, microseconds now) {
  const PruneRecord record = QUORATE_TRY(ReadPruneRecord(snapshot, now));
  DueTime due = QUORATE_TRY(FindEndOfGrace(snapshot, record, grace, now));
  if (record.lfs_added.count() != 0) {
    due = std::min(due.value_or(microseconds::max()), record.lfs_added + grace);
  }
  return due ? DueTime(std::max<microseconds>(*due, record.time + kPruneEvery)) : due;
}

Result<PruneRecord> MakePruneRecord(const txn::Snapshot& snapshot, const AgeLimit& limit) {
  const microseconds now = limit.now;
  PruneRecord record = QUORATE_TRY(ReadPruneRecord(snapshot, now));
  record.time = now;
  record.done = std::min(QUORATE_TRY(FindLastOld(snapshot, limit)),
                         QUORATE_TRY(FindReadByConsumers(snapshot)));
  // An observation dates its entries only when it is old itself, so a younger one must not replace it.
  if (record.seen_at < limit.since || record.seen == Lsn{}) {
    record.seen = snapshot.lsn();
    record.seen_at = now;
  }
  const OldLfsFiles old = QUORATE_TRY(OldLfsFiles::Find(snapshot, limit));
  DueTime oldest_kept;
  QUORATE_TRY(txn::ForEachLfsFile(snapshot, [&](const txn::LfsFile& file) {
    const microseconds added(file.added_unix_micros);
    if (!old.Contains(file)) {
      oldest_kept =
          std::min(oldest_kept.value_or(now), limit.Distrusts(added) ? record.seen_at : added);
    }
    return Ok();
  }));
  record.lfs_added = oldest_kept.value_or(microseconds(0));
  return record;
}

Result<DueTime> FindRepackDue(const txn::Snapshot& snapshot, env::FileSystem& files,
                              const std::string& root, const objects::ObjectStoreOptions& options,
                              microseconds now) {
  const bool has_dropped = files.Exists(fmt::format("{}/objects/{}", root, objects::kDroppedFile));
  if (!has_dropped && !QUORATE_TRY(objects::GainsByRepack(files, root, options))) {
    return DueTime();
  }
  const std::vector<txn::RefEvent> newest = QUORATE_TRY(snapshot.History(kFirstRepository, "", 1));
  microseconds changed = QUORATE_TRY(ReadPruneRecord(snapshot, now)).time;
  if (const microseconds pushed(newest.empty() ? 0 : newest.front().time_unix_micros);
      !env::WallClock::IsFarAhead(pushed, now)) {
    changed = std::max(changed, pushed);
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
