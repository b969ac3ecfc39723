#include "cluster/partition/history_age.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <sstream>
#include <string>
#include <utility>

#include "cluster/partition/partition.h"
#include "env/wall_clock.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

using std::chrono::microseconds;

constexpr const char* kPruneRecordKey = "prune/last";

// Whether the record shows that its entries are old, whatever their own times say.
bool ProvesAge(const PruneRecord& record, const AgeLimit& limit) {
  return record.seen_at < limit.since && !limit.Distrusts(record.seen_at);
}

}  // namespace

Result<PruneRecord> ReadPruneRecord(const txn::Snapshot& snapshot, microseconds now) {
  std::istringstream words(QUORATE_TRY(snapshot.FindKey(kPruneRecordKey)).value_or(""));
  PruneRecord record;
  std::int64_t time = 0;
  std::int64_t seen_at = 0;
  std::int64_t lfs_added = 0;
  if (!(words >> time >> record.done.value >> record.seen.value >> seen_at >> lfs_added) ||
      std::max(record.done, record.seen) > snapshot.lsn() ||
      env::WallClock::IsFarAhead(microseconds(std::max(time, seen_at)), now)) {
    return PruneRecord();
  }
  record.time = microseconds(time);
  record.seen_at = microseconds(seen_at);
  record.lfs_added = microseconds(lfs_added);
  return record;
}

Status WritePruneRecord(txn::TransactionManager& transactions, const PruneRecord& record) {
  const std::string text =
      fmt::format("{} {} {} {} {}", record.time.count(), record.done.value, record.seen.value,
                  record.seen_at.count(), record.lfs_added.count());
  return txn::StatusOf(
      txn::RunTransaction(transactions, txn::OneAttempt(), [&text](txn::Transaction& transaction) {
        return transaction.StageKey(kPruneRecordKey, std::nullopt, text);
      }));
}

// The walk runs from the newest event to the oldest. An event that looks old is only a candidate, until no earlier one
// has contradicted it.
Result<Lsn> FindLastOld(const txn::Snapshot& snapshot, const AgeLimit& limit) {
  const PruneRecord record = QUORATE_TRY(ReadPruneRecord(snapshot, limit.now));
  Lsn seen = ProvesAge(record, limit) ? record.seen : Lsn{};
  std::optional<microseconds> candidate;
  Lsn last_old;
  Lsn before_newer = snapshot.lsn();  // The entry before the events that were visited.
  QUORATE_TRY(snapshot.ForEachEvent(kFirstRepository, [&](const txn::RefEvent& event) {
    const microseconds time(event.time_unix_micros);
    if (!env::WallClock::IsFarAhead(time, limit.now)) {
      if (time >= limit.since || (candidate && env::WallClock::IsFarAhead(time, *candidate))) {
        candidate.reset();
      }
      if (!candidate && time < limit.since && !limit.Distrusts(time)) {
        candidate = time;
        last_old = before_newer;
      }
      // The clock that wrote the record may have been behind.
      if (event.lsn <= seen && env::WallClock::IsFarAhead(time, record.seen_at)) {
        seen = {};
      }
    }
    before_newer = Lsn{event.lsn.value - 1};
    return true;
  }));
  return std::max(candidate ? last_old : before_newer, seen);
}

Result<OldLfsFiles> OldLfsFiles::Find(const txn::Snapshot& snapshot, const AgeLimit& limit) {
  OldLfsFiles old;
  old.since_ = limit.since.count();
  old.behind_ = limit.behind;
  std::set<Sha256Digest> ids;
  QUORATE_TRY(txn::ForEachLfsFile(snapshot, [&](const txn::LfsFile& file) {
    if (limit.Distrusts(microseconds(file.added_unix_micros))) {
      ids.insert(file.id);
      old.others_.emplace(file.id, file.added_unix_micros);
    }
    return Ok();
  }));
  const PruneRecord record = QUORATE_TRY(ReadPruneRecord(snapshot, limit.now));
  QUORATE_TRY(SpareLfsFilesAfter(snapshot, ProvesAge(record, limit) ? record.seen : Lsn{}, ids));
  std::erase_if(old.others_, [&ids](const auto& file) { return !ids.contains(file.first); });
  return old;
}

Result<OldLfsFiles> OldLfsFiles::Present(const txn::Snapshot& snapshot) {
  OldLfsFiles old;
  QUORATE_TRY(txn::ForEachLfsFile(snapshot, [&old](const txn::LfsFile& file) {
    old.others_.emplace(file.id, file.added_unix_micros);
    return Ok();
  }));
  return old;
}

OldLfsFiles OldLfsFiles::All() {
  OldLfsFiles old;
  old.since_ = std::numeric_limits<std::int64_t>::max();
  return old;
}

bool OldLfsFiles::Contains(const txn::LfsFile& file) const {
  const auto found = others_.find(file.id);
  return (file.added_unix_micros < since_ &&
          !behind_.Contains(microseconds(file.added_unix_micros))) ||
         (found != others_.end() && found->second == file.added_unix_micros);
}

Status SpareLfsFilesAfter(const txn::Snapshot& snapshot, Lsn lsn, std::set<Sha256Digest>& ids) {
  const Lsn newest = QUORATE_TRY(snapshot.LfsVersion());
  for (std::optional<Lsn> at = lsn; at && *at < newest && !ids.empty();) {
    at = QUORATE_TRY(snapshot.FindChangeAfter(kFirstRepository, *at));
    for (const txn::LfsEvent& event : QUORATE_TRY(snapshot.LfsEventsOf(at.value_or(newest)))) {
      if (const auto id = txn::IdOfLfsFileKey(event.name)) {
        ids.erase(*id);
      }
    }
  }
  return Ok();
}

}  // namespace quorate::cluster
