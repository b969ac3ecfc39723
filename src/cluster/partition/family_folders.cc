#include "cluster/partition/family_folders.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "cluster/disk/inventory_record.h"
#include "txn/snapshot.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t kClosestRelatives = 32;

}  // namespace

std::vector<std::string> FindFamilyFolders(PartitionId partition, const Catalog& catalog,
                                           const LocalRecords& records, const DataDirectory& data,
                                           const FolderSearch& search) {
  constexpr std::size_t kSearchedFirst = 64;
  constexpr std::size_t kWidening = 8;
  std::vector<std::string> folders;
  // In a large cluster, the closest relatives may all be on other nodes.
  for (std::size_t next = 0, searched = kSearchedFirst;; searched *= kWidening) {
    const std::vector<PartitionId> family = catalog.ListFamily(partition, searched);
    for (; next < family.size() && folders.size() < search.count; ++next) {
      if (std::string folder = data.partition(records.StoredAs(family[next]));
          search.is_useful(folder)) {
        folders.push_back(std::move(folder));
      }
    }
    if (family.size() < searched || folders.size() == search.count ||
        (!folders.empty() && searched > kSearchedFirst)) {
      return folders;
    }
  }
}

bool HasAbsentRelative(PartitionId partition, const Catalog& catalog, const LocalRecords& records,
                       const DataDirectory& data, env::FileSystem& files) {
  return std::ranges::any_of(catalog.ListFamily(partition, kClosestRelatives),
                             [&](PartitionId relative) {
                               return catalog.FindName(relative) &&
                                      !files.Exists(data.partition(records.StoredAs(relative)));
                             });
}

std::set<std::string> ListPacksLostByRelatives(PartitionId partition, const Catalog& catalog,
                                               const LocalRecords& records,
                                               const DataDirectory& data, const kv::Store& store,
                                               env::FileSystem& files) {
  std::set<std::string> lost;
  for (const PartitionId relative : catalog.ListFamily(partition, kClosestRelatives)) {
    const StorageId storage_id = records.StoredAs(relative);
    const std::string root = data.partition(storage_id);
    const Result<txn::Snapshot> state = txn::Snapshot::Take(storage_id, store);
    const auto inventory = state ? InventoryRecord::Load(*state, files, root) : state.error();
    if (!inventory || !inventory->has_value()) {
      continue;
    }
    for (const auto& [name, pack] : (*inventory)->packs) {
      if (!files.Exists(fmt::format("{}/objects/pack/{}.pack", root, name))) {
        lost.insert(name);
      }
    }
  }
  return lost;
}

}  // namespace quorate::cluster
