#include "cluster/partition/history_age.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <sstream>
#include <utility>

#include "cluster/partition/partition.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

using std::chrono::microseconds;

constexpr const char* kPruneRecordKey = "prune/last";
constexpr std::string_view kRunningTimesWord = "epoch";

std::string EncodePruneRecord(const PruneRecord& record, std::string_view epoch) {
  const PruneRecord::Run& last = record.last;
  std::string text = fmt::format("{} {} {} {} {}", last.unix_time.count(), last.done.value,
                                 kRunningTimesWord, epoch, last.at.count());
  for (const PruneRecord::Stamp& stamp : record.stamps) {
    text += fmt::format(" {} {}", stamp.lsn.value, stamp.at.count());
  }
  return text;
}

PruneRecord DecodePruneRecord(const std::string& text, std::string_view epoch) {
  std::istringstream words(text);
  PruneRecord record;
  std::int64_t time = 0;
  std::string format;
  std::string written_in;
  if (!(words >> time >> record.last.done.value >> format >> written_in)) {
    return PruneRecord();
  }
  record.last.unix_time = microseconds(time);
  // A record from before cluster version 7 has only the first two words in common.
  if (format == kRunningTimesWord && written_in == epoch && words >> time) {
    record.last.at = microseconds(time);
    for (Lsn lsn; words >> lsn.value >> time;) {
      record.stamps.push_back({.lsn = lsn, .at = microseconds(time)});
    }
  }
  return record;
}

Status ChangePruneRecord(txn::TransactionManager& transactions, std::string_view epoch,
                         const std::function<void(PruneRecord&)>& change) {
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    PruneRecord record = QUORATE_TRY(ReadPruneRecord(transaction.snapshot(), epoch));
    change(record);
    return transaction.StageKey(kPruneRecordKey, std::nullopt, EncodePruneRecord(record, epoch));
  };
  return txn::StatusOf(txn::RunTransaction(transactions, {}, stage));
}

}  // namespace

void PruneRecord::Add(const Stamp& stamp) {
  if (!stamps.empty() && stamps.back().lsn >= stamp.lsn) {
    return;
  }
  std::erase_if(stamps, [&stamp](const Stamp& former) { return former.at >= stamp.at; });
  stamps.push_back(stamp);
  if (stamps.size() <= kStampsMax) {
    return;
  }
  // The entries of the dropped stamp count from the next one. The oldest stays, so that some stamp always becomes old.
  const auto span = [](auto middle) { return (middle + 1)->at - (middle - 1)->at; };
  auto dropped = stamps.begin() + 1;
  for (auto other = dropped; other + 1 != stamps.end(); ++other) {
    dropped = span(other) < span(dropped) ? other : dropped;
  }
  stamps.erase(dropped);
}

std::optional<PruneRecord::Stamp> PruneRecord::FindStampOf(Lsn lsn) const {
  const auto found = std::ranges::lower_bound(stamps, lsn, {}, &Stamp::lsn);
  return found == stamps.end() ? std::nullopt : std::optional(*found);
}

Lsn PruneRecord::FindLastAt(microseconds time) const {
  const auto later = std::ranges::upper_bound(stamps, time, {}, &Stamp::at);
  return later == stamps.begin() ? Lsn{} : (later - 1)->lsn;
}

Result<PruneRecord> ReadPruneRecord(const txn::Snapshot& snapshot, std::string_view epoch) {
  PruneRecord record =
      DecodePruneRecord(QUORATE_TRY(snapshot.FindKey(kPruneRecordKey)).value_or(""), epoch);
  const Lsn stamped = record.stamps.empty() ? Lsn{} : record.stamps.back().lsn;
  return std::max(record.last.done, stamped) > snapshot.lsn() ? PruneRecord() : std::move(record);
}

Result<Lsn> FindLastOld(const txn::Snapshot& snapshot, const RunningTime& time, microseconds age) {
  if (age.count() == 0) {
    return snapshot.lsn();
  }
  const PruneRecord record = QUORATE_TRY(ReadPruneRecord(snapshot, time.epoch()));
  return record.FindLastAt(QUORATE_TRY(time.Passed()) - age);
}

Result<std::optional<Lsn>> FindUnstamped(const txn::Snapshot& snapshot, const PruneRecord& record) {
  return snapshot.FindChangeAfter(
      kFirstRepository, record.stamps.empty() ? record.last.done : record.stamps.back().lsn);
}

Status StampChanges(txn::TransactionManager& transactions, RunningTime& time) {
  const txn::Snapshot snapshot = QUORATE_TRY(transactions.LocalSnapshot());
  const PruneRecord before = QUORATE_TRY(ReadPruneRecord(snapshot, time.epoch()));
  if (!time.ages_data() || !QUORATE_TRY(FindUnstamped(snapshot, before))) {
    return Ok();
  }
  // The time is read after the snapshot.
  const PruneRecord::Stamp stamp{.lsn = snapshot.lsn(), .at = QUORATE_TRY(time.Stamp())};
  return ChangePruneRecord(transactions, time.epoch(),
                           [&stamp](PruneRecord& record) { record.Add(stamp); });
}

Status RecordPruning(txn::TransactionManager& transactions, const RunningTime& time,
                     const PruneRecord::Run& run) {
  if (!time.ages_data()) {
    return Ok();
  }
  return ChangePruneRecord(transactions, time.epoch(), [&run](PruneRecord& record) {
    record.last = run;
    // The last old stamp covers the entries of all before it.
    while (record.stamps.size() > 1 && record.stamps[1].lsn <= run.done) {
      record.stamps.erase(record.stamps.begin());
    }
  });
}

Result<OldLfsFiles> OldLfsFiles::Find(const txn::Snapshot& snapshot, Lsn last_old) {
  OldLfsFiles old;
  if (last_old == Lsn{}) {
    return old;
  }
  std::set<Sha256Digest> ids;
  QUORATE_TRY(txn::ForEachLfsFile(snapshot, [&](const txn::LfsFile& file) {
    ids.insert(file.id);
    old.added_.emplace(file.id, file.added_unix_micros);
    return Ok();
  }));
  QUORATE_TRY(SpareLfsFilesAfter(snapshot, last_old, ids));
  std::erase_if(old.added_, [&ids](const auto& file) { return !ids.contains(file.first); });
  return old;
}

OldLfsFiles OldLfsFiles::All() {
  OldLfsFiles old;
  old.has_all_ = true;
  return old;
}

bool OldLfsFiles::Contains(const txn::LfsFile& file) const {
  const auto found = added_.find(file.id);
  return has_all_ || (found != added_.end() && found->second == file.added_unix_micros);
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
