// Finds the replicas of this node with which a replica can share files.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "env/file_system.h"
#include "kv/store.h"

namespace quorate::cluster {

struct FolderSearch {
  std::size_t count;  // The maximum number of folders to return.
  // Selects the folders to return. The folder that it gets need not exist.
  std::function<bool(const std::string& folder)> is_useful;
};

// Returns the folders of the partition's closest origins and forks, the closest first. The folders
// may be damaged, or disappear at any time. Blocks.
std::vector<std::string> FindFamilyFolders(PartitionId partition, const Catalog& catalog,
                                           const LocalRecords& records, const DataDirectory& data,
                                           const FolderSearch& search);

// Returns whether one of the partition's closest origins and forks has no folder on this node.
// Blocks.
bool HasAbsentRelative(PartitionId partition, const Catalog& catalog, const LocalRecords& records,
                       const DataDirectory& data, env::FileSystem& files);

// Returns the packs that the inventories of the partition's closest origins and forks name, and
// that their folders lack. The relatives may not have noticed that damage yet. Blocks.
std::set<std::string> ListPacksLostByRelatives(PartitionId partition, const Catalog& catalog,
                                               const LocalRecords& records,
                                               const DataDirectory& data, const kv::Store& store,
                                               env::FileSystem& files);

}  // namespace quorate::cluster
