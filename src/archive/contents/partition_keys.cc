#include "archive/contents/partition_keys.h"

#include <cstdint>
#include <string>

#include "archive/contents/awaited.h"
#include "archive/contents/positions.h"
#include "archive/contents/restore_test_records.h"
#include "archive/format/server_records.h"
#include "cluster/meta/catalog_record.h"

namespace quorate::archive {

std::optional<PartitionId> PartitionOfKey(std::string_view key, std::string_view value) {
  if (key.starts_with(kRepositoryKeys)) {
    const Result<cluster::CatalogRecord> record = cluster::CatalogRecord::Decode(value);
    return record ? std::optional(record->partition) : std::nullopt;
  }
  for (const std::string_view prefix :
       {kPositionKeys, kRestoreTestKeys, kAwaitedKeys, kPurgeKeys, kPurgeListKeys}) {
    if (key.starts_with(prefix)) {
      key.remove_prefix(prefix.size());
      const auto number = ParseNumber<std::uint64_t>(key.substr(0, key.find('/')));
      return number ? std::optional(PartitionId{*number}) : std::nullopt;
    }
  }
  return std::nullopt;
}

std::set<PartitionId> PartitionsIn(const cluster::KeyDifferences& differences) {
  std::set<PartitionId> partitions;
  const auto add = [&](const std::string& key, const std::optional<std::string>& value) {
    if (const auto partition = value ? PartitionOfKey(key, *value) : std::nullopt) {
      partitions.insert(*partition);
    }
  };
  for (const auto& [key, difference] : differences) {
    add(key, difference.before);
    add(key, difference.after);
  }
  return partitions;
}

bool IsVisible(const cluster::Catalog& catalog, PartitionId partition) {
  const std::optional<std::string> name = catalog.FindName(partition);
  return name && catalog.Knows(*name);
}

}  // namespace quorate::archive
