#include "archive/write/manifest_keys.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>
#include <vector>

#include "archive/contents/awaited.h"
#include "archive/contents/dating.h"
#include "archive/contents/partition_keys.h"

namespace quorate::archive {
namespace {

constexpr std::size_t kClockFaultsMax = 100;
constexpr std::size_t kOrphansAtOnce = 5000;

}  // namespace

ManifestKeys::ManifestKeys(const cluster::Metadata& metadata,
                           cluster::RepositoryManager& repositories, const env::Clock& clock)
    : metadata_(metadata),
      repositories_(repositories),
      clock_(clock),
      watch_(metadata.key_watches.Watch(IsManifestKey)) {
}

Status ManifestKeys::AdvanceTo(const txn::Snapshot& meta, const std::string& archive) {
  const std::chrono::nanoseconds now = clock_.Monotonic();
  // After an error, only a survey finds the partitions that this call had to check.
  std::optional<std::chrono::nanoseconds> surveyed_at = std::exchange(surveyed_at_, std::nullopt);
  std::set<PartitionId> to_check = TakeChangedReplicas();
  std::optional<cluster::KeyDifferences> news = watch_->AdvanceTo(meta.lsn());
  knows_differences_ = knows_differences_ && news.has_value();
  if (news) {
    to_check.merge(PartitionsIn(*news));
    for (auto& [key, difference] : *news) {
      if (!key.starts_with(kAwaitedKeys)) {
        cluster::AddDifference(differences_, key, std::move(difference));
      }
    }
  }
  if (!news || !surveyed_at || now - *surveyed_at >= kAllEvery || archive != archive_) {
    archive_ = archive;
    surveyed_at = now;
    to_check = orphans_;
    QUORATE_TRY(Survey(meta, to_check));
  }
  for (const PartitionId partition : to_check) {
    QUORATE_TRY(Check(meta, partition));
  }
  surveyed_at_ = surveyed_at;
  return Ok();
}

std::set<PartitionId> ManifestKeys::TakeChangedReplicas() {
  std::set<PartitionId> changed = std::exchange(young_, {});
  const std::map<PartitionId, Lsn> before = std::exchange(open_, repositories_.ListOpen());
  for (const auto& [partition, applied] : open_) {
    if (const auto found = before.find(partition);
        found == before.end() || found->second != applied) {
      changed.insert(partition);
    }
  }
  const std::vector<PartitionId> closed =
      repositories_.ClosedSince(closed_cursor_, cluster::Closings::kAll);
  changed.insert(closed.begin(), closed.end());
  return changed;
}

// Adds all partitions, except those that have a record, a position and no awaited/ key.
Status ManifestKeys::Survey(const txn::Snapshot& meta, std::set<PartitionId>& to_check) const {
  const auto list = [&](std::string_view prefix) -> Result<std::vector<PartitionId>> {
    std::vector<PartitionId> partitions;
    QUORATE_TRY(meta.ForEachKey(prefix, [&](std::string_view key, std::string_view value) {
      if (const std::optional<PartitionId> partition = PartitionOfKey(key, value)) {
        partitions.push_back(*partition);
        if (prefix == kPositionKeys && !IsOfArchive(value)) {
          to_check.insert(*partition);
        }
      }
      return true;
    }));
    std::ranges::sort(partitions);
    return partitions;
  };
  const std::vector<PartitionId> recorded = QUORATE_TRY(list(kRepositoryKeys));
  const std::vector<PartitionId> archived = QUORATE_TRY(list(kPositionKeys));
  const std::vector<PartitionId> awaited = QUORATE_TRY(list(kAwaitedKeys));
  std::ranges::set_symmetric_difference(recorded, archived,
                                        std::inserter(to_check, to_check.end()));
  to_check.insert(awaited.begin(), awaited.end());
  for (const auto& [key, value] : awaited_) {
    to_check.insert(PartitionOfKey(key, value).value_or(PartitionId{}));
  }
  return Ok();
}

Status ManifestKeys::Check(const txn::Snapshot& meta, PartitionId partition) {
  const std::optional<std::string> position = QUORATE_TRY(meta.FindKey(PositionKeyOf(partition)));
  if (position && !metadata_.catalog.FindName(partition)) {
    orphans_.insert(partition);
  } else {
    orphans_.erase(partition);
  }
  const std::string key = AwaitedKeyOf(partition);
  std::optional<std::string> value = QUORATE_TRY(meta.FindKey(key));
  if (!value && !(position && IsOfArchive(*position)) && IsVisible(metadata_.catalog, partition)) {
    const FirstChanges first =
        FindFirstChanges(metadata_, repositories_, partition, metadata_.wall_clock.Now().count());
    if (first.overdue) {
      value = first.overdue->Encode();
    } else if (first.may_exist) {
      young_.insert(partition);
    }
  }
  SetAwaited(key, std::move(value));
  return Ok();
}

void ManifestKeys::SetAwaited(const std::string& key, std::optional<std::string> value) {
  cluster::KeyDifference difference{.after = value};
  if (const auto before = awaited_.extract(key)) {
    difference.before = std::move(before.mapped());
  }
  cluster::AddDifference(differences_, key, std::move(difference));
  if (value) {
    awaited_.emplace(key, *std::move(value));
  }
}

RecordChanges ManifestKeys::TakeChanges() {
  RecordChanges changes;
  for (auto& [key, difference] : std::exchange(differences_, {})) {
    changes.emplace_hint(changes.end(), key, std::move(difference.after));
  }
  return changes;
}

Result<PackedRecords> ManifestKeys::TakeAll(const txn::Snapshot& meta) {
  PackedRecords all;
  QUORATE_TRY(meta.ForEachKey("", [&all](std::string_view key, std::string_view value) {
    if (IsManifestKey(key) && !key.starts_with(kAwaitedKeys)) {
      all.Add(key, value);
    }
    return true;
  }));
  for (const auto& [key, value] : awaited_) {
    all.Add(key, value);
  }
  differences_.clear();
  knows_differences_ = true;
  return all;
}

Result<KeyValues> ManifestKeys::FindObsolete(const txn::Snapshot& meta) const {
  KeyValues obsolete;
  QUORATE_TRY(meta.ForEachKey(kClockFaultKeys, [&](std::string_view key, std::string_view) {
    obsolete.emplace(key, std::nullopt);
    return true;
  }));
  for (std::size_t kept = 0; kept < kClockFaultsMax && !obsolete.empty(); ++kept) {
    obsolete.erase(std::prev(obsolete.end()));
  }
  for (auto orphan = orphans_.begin(); orphan != orphans_.end() && obsolete.size() < kOrphansAtOnce;
       ++orphan) {
    obsolete.emplace(PositionKeyOf(*orphan), std::nullopt);
  }
  return obsolete;
}

}  // namespace quorate::archive
