#include "archive/contents/awaited.h"

#include <fmt/format.h>

#include <algorithm>

#include "archive/contents/archived_state.h"
#include "archive/contents/positions.h"
#include "base/bytes.h"

namespace quorate::archive {
namespace {

// The first segment of a new repository normally arrives earlier, and then costs no key.
constexpr std::int64_t kOverdueMicros = 3'000'000;
constexpr std::size_t kAwaitedAtOnce = 5000;

Result<FirstChanges> ReadFirstChanges(const cluster::Metadata& metadata,
                                      const cluster::RepositoryManager& repositories,
                                      PartitionId partition, std::int64_t now_unix_micros) {
  const cluster::StoredRepository stored = QUORATE_TRY(repositories.ReadStored(partition));
  const std::optional<Lsn> first = QUORATE_TRY(stored.snapshot.FindChangeAfter(stored.id, Lsn{}));
  const auto stamp = first ? QUORATE_TRY(FindStamp(stored, *first)) : std::nullopt;
  const auto info = QUORATE_TRY(stored.snapshot.FindRepository(stored.id));
  const std::int64_t age = stamp ? now_unix_micros - stamp->time_unix_micros : 0;
  if (!stamp || !info || (age < kOverdueMicros && age >= -kClockSlack)) {
    return FirstChanges{.may_exist = stamp && info};
  }
  const Lsn lfs_version = QUORATE_TRY(stored.snapshot.LfsVersion());
  const Lsn last = std::max(info->ref_version, lfs_version);
  const bool is_change = QUORATE_TRY(FindStamp(stored, last)).has_value();
  return FirstChanges{
      .may_exist = true,
      .overdue = Awaited{.cluster = HexEncode(metadata.cluster_id),
                         .lsn = is_change ? last : stamp->lsn,
                         .first_unix_micros = std::min(stamp->time_unix_micros, now_unix_micros)}};
}

Result<KeyValues> FindObsoleteAwaited(const cluster::Metadata& metadata, const txn::Snapshot& meta,
                                      std::string_view archive) {
  const std::string cluster = HexEncode(metadata.cluster_id);
  KeyValues obsolete;
  QUORATE_TRY(meta.ForEachKey(kAwaitedKeys, [&](std::string_view key, std::string_view value) {
    const PartitionId partition{
        ParseNumber<std::uint64_t>(key.substr(kAwaitedKeys.size())).value_or(0)};
    const Awaited awaited = Awaited::Decode(value).value_or(Awaited());
    const auto position = FindPosition(meta, partition, archive);
    const bool has_arrived =
        position && position->value_or(ArchivedPosition()).lsn() >= awaited.lsn;
    if (has_arrived || awaited.cluster != cluster || !metadata.catalog.FindName(partition)) {
      obsolete.emplace(key, std::nullopt);
    }
    return obsolete.size() < kAwaitedAtOnce;
  }));
  return obsolete;
}

}  // namespace

std::string Awaited::Encode() const {
  return fmt::format("{} {} {}", cluster, lsn.value, first_unix_micros);
}

std::optional<Awaited> Awaited::Decode(std::string_view text) {
  const std::vector<std::string_view> words = WordsOf(text);
  const auto entry = words.size() >= 3 ? ParseNumber<std::uint64_t>(words[1]) : std::nullopt;
  const auto first = entry ? ParseNumber<std::int64_t>(words[2]) : std::nullopt;
  if (!entry || !first) {
    return std::nullopt;
  }
  return Awaited{.cluster = std::string(words[0]), .lsn = Lsn{*entry}, .first_unix_micros = *first};
}

std::string AwaitedKeyOf(PartitionId partition) {
  return fmt::format("{}{}", kAwaitedKeys, partition.value);
}

std::optional<Awaited> FindAwaited(const ServerRecords& records, PartitionId partition) {
  const auto found = records.find(AwaitedKeyOf(partition));
  return found == records.end() ? std::nullopt : Awaited::Decode(found->second);
}

// A replica that cannot be read is fenced, and must not hold up the manifest.
FirstChanges FindFirstChanges(const cluster::Metadata& metadata,
                              cluster::RepositoryManager& repositories, PartitionId partition,
                              std::int64_t now_unix_micros) {
  const Result<FirstChanges> read =
      ReadFirstChanges(metadata, repositories, partition, now_unix_micros);
  return read ? *read : FirstChanges{.may_exist = true};
}

Result<std::vector<PartitionId>> RecordAwaited(const cluster::Metadata& metadata,
                                               cluster::RepositoryManager& repositories,
                                               std::string_view archive,
                                               std::int64_t now_unix_micros,
                                               const std::vector<PartitionId>& lagging,
                                               const std::stop_token& cancelled) {
  const txn::Snapshot meta = QUORATE_TRY(metadata.meta.LocalSnapshot());
  KeyValues values = metadata.meta.status().leading
                         ? QUORATE_TRY(FindObsoleteAwaited(metadata, meta, archive))
                         : KeyValues();
  const std::string cluster = HexEncode(metadata.cluster_id);
  std::vector<PartitionId> recorded;
  for (std::size_t i = 0; i < lagging.size() && values.size() < kAwaitedAtOnce; ++i) {
    const std::string key = AwaitedKeyOf(lagging[i]);
    if (QUORATE_TRY(FindPosition(meta, lagging[i], archive))) {
      recorded.push_back(lagging[i]);
      continue;
    }
    if (const auto text = QUORATE_TRY(meta.FindKey(key))) {
      if (Awaited::Decode(*text).value_or(Awaited()).cluster == cluster) {
        recorded.push_back(lagging[i]);
      }
      continue;
    }
    if (const auto overdue =
            FindFirstChanges(metadata, repositories, lagging[i], now_unix_micros).overdue) {
      values[key] = overdue->Encode();
    }
  }
  QUORATE_TRY(values.empty() ? Ok() : CommitKeys(metadata.meta, values, cancelled));
  return recorded;
}

}  // namespace quorate::archive
