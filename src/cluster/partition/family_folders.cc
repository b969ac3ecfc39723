#include "cluster/partition/family_folders.h"

#include <cstddef>
#include <utility>

namespace quorate::cluster {

std::vector<std::string> FindFamilyFolders(PartitionId partition, const Catalog& catalog,
                                           const LocalRecords& records, const DataDirectory& data,
                                           env::FileSystem& files) {
  // In a large cluster, few repositories of a family have a replica on one node.
  constexpr std::size_t kSearchedMax = 500;
  constexpr std::size_t kFoldersMax = 32;
  std::vector<std::string> folders;
  for (const PartitionId relative : catalog.ListFamily(partition, kSearchedMax)) {
    if (std::string folder = data.partition(records.StoredAs(relative)); files.Exists(folder)) {
      folders.push_back(std::move(folder));
    }
    if (folders.size() == kFoldersMax) {
      break;
    }
  }
  return folders;
}

}  // namespace quorate::cluster
