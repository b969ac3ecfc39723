#include "archive/contents/restore_test_index.h"

#include <algorithm>
#include <iterator>
#include <optional>

#include "archive/contents/partition_keys.h"
#include "archive/format/server_records.h"

namespace quorate::archive {
namespace {

bool IsIndexedKey(std::string_view key) {
  return key.starts_with(kRestoreTestKeys) || key.starts_with(kRepositoryKeys);
}

std::vector<PartitionId> FirstPartitions(const std::set<PartitionId>& all, std::size_t count) {
  return {all.begin(),
          std::next(all.begin(), static_cast<std::ptrdiff_t>(std::min(count, all.size())))};
}

}  // namespace

void RestoreTestIndex::Records::Add(PartitionId partition, const RestoreTestRecord& record) {
  times.emplace(partition, Times::Of(record));
  const bool has_passed = record.state == RestoreTestRecord::State::kPassed;
  (has_passed && record.not_before == record.since ? passed : others)
      .emplace(record.since, partition);
  if (record.state == RestoreTestRecord::State::kPending) {
    ++pending;
  } else if (!has_passed) {
    reasons.emplace(partition, record.reason);
  }
}

void RestoreTestIndex::Records::Remove(PartitionId partition) {
  if (const auto before = times.extract(partition)) {
    passed.erase({before.mapped().since, partition});
    others.erase({before.mapped().since, partition});
    pending -= before.mapped().state == RestoreTestRecord::State::kPending ? 1U : 0U;
  }
  reasons.erase(partition);
  unrecorded.erase(partition);
  deleted.erase(partition);
}

// `text` is empty if the partition has no record.
void RestoreTestIndex::Set(Records& records, PartitionId partition, std::string_view text) const {
  records.Remove(partition);
  if (!IsVisible(metadata_.catalog, partition)) {
    if (!text.empty() && !metadata_.catalog.FindName(partition)) {
      records.deleted.insert(partition);
    }
  } else if (const std::optional<RestoreTestRecord> record =
                 RestoreTestRecord::Decode(text, records.archive)) {
    records.Add(partition, *record);
  } else {
    records.unrecorded.insert(partition);
  }
}

Status RestoreTestIndex::ReadAll(const txn::Snapshot& meta, Records& records) const {
  QUORATE_TRY(meta.ForEachKey(kRestoreTestKeys, [&](std::string_view key, std::string_view text) {
    if (const std::optional<PartitionId> partition = PartitionOfKey(key, text)) {
      Set(records, *partition, text);
    }
    return true;
  }));
  return meta.ForEachKey(kRepositoryKeys, [&](std::string_view key, std::string_view value) {
    if (const std::optional<PartitionId> partition = PartitionOfKey(key, value);
        partition && !records.times.contains(*partition)) {
      Set(records, *partition, "");
    }
    return true;
  });
}

Result<txn::Snapshot> RestoreTestIndex::CatchUp() {
  // An error ends the watch, so the next call reads all records.
  std::shared_ptr<cluster::KeyWatch> watch =
      watch_ ? std::exchange(watch_, nullptr) : metadata_.key_watches.Watch(IsIndexedKey);
  txn::Snapshot meta = QUORATE_TRY(metadata_.meta.LocalSnapshot());
  const std::string archive = QUORATE_TRY(FindArchiveId(meta));
  if (const auto news = watch->AdvanceTo(meta.lsn()); news && archive == records_.archive) {
    for (const PartitionId partition : PartitionsIn(*news)) {
      const std::string text = QUORATE_TRY(meta.FindKey(RestoreTestKeyOf(partition))).value_or("");
      Set(records_, partition, text);
    }
  } else {
    records_ = {.archive = archive};
    QUORATE_TRY(ReadAll(meta, records_));
  }
  watch_ = std::move(watch);
  return meta;
}

Result<RestoreTestSummary> RestoreTestIndex::Summarize(std::chrono::microseconds now_unix) {
  using std::chrono::seconds;
  const MutexLock lock(mutex_);
  const txn::Snapshot meta = QUORATE_TRY(CatchUp());
  const std::string interval = QUORATE_TRY(meta.FindKey(kRestoreTestIntervalKey)).value_or("");
  RestoreTestSummary summary;
  summary.interval =
      seconds(ParseNumber<std::int64_t>(interval).value_or(kDefaultRestoreTestInterval.count()));
  summary.not_expired = QUORATE_TRY(meta.FindKey(kNotExpiredKey)).value_or("");
  if (summary.interval.count() == 0) {
    return summary;
  }
  summary.pending = records_.pending + records_.unrecorded.size();
  for (const ByAge* const ages : {&records_.passed, &records_.others}) {
    if (!ages->empty()) {
      summary.oldest =
          std::max(summary.oldest, seconds(now_unix / seconds(1) - ages->begin()->first));
    }
  }
  for (const auto& [partition, reason] : records_.reasons) {
    if (const std::optional<std::string> name = metadata_.catalog.FindName(partition)) {
      const bool has_failed =
          records_.times.at(partition).state == RestoreTestRecord::State::kFailed;
      (has_failed ? summary.failing : summary.without_space).emplace_back(*name, reason);
    }
  }
  std::ranges::sort(summary.failing);
  std::ranges::sort(summary.without_space);
  return summary;
}

Result<RestoreTestIndex::Mismatches> RestoreTestIndex::FindMismatches(std::size_t count) {
  const MutexLock lock(mutex_);
  QUORATE_TRY(CatchUp());
  return Mismatches{.archive = records_.archive,
                    .unrecorded = FirstPartitions(records_.unrecorded, count),
                    .deleted = FirstPartitions(records_.deleted, count)};
}

Result<RestoreTestIndex::Waiting> RestoreTestIndex::ListUnlessPassed(std::int64_t after,
                                                                     std::int64_t until) {
  const MutexLock lock(mutex_);
  QUORATE_TRY(CatchUp());
  Waiting waiting;
  const std::map<PartitionId, Times>& times = records_.times;
  const auto add = [&waiting, &times](auto begin, auto end) {
    for (; begin != end; ++begin) {
      waiting.emplace_back(begin->second, times.at(begin->second));
    }
  };
  const ByAge& passed = records_.passed;
  add(records_.others.begin(), records_.others.end());
  add(passed.begin(), passed.lower_bound({std::min(after, until) + 1, PartitionId{}}));
  add(passed.lower_bound({until + 1, PartitionId{}}), passed.end());
  return waiting;
}

}  // namespace quorate::archive
