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
  std::size_t count;                                         // At most.
  std::function<bool(const std::string& folder)> is_useful;  // The folder need not exist.
};

// Returns the folders of its closest origins and forks, the closest first. They may be damaged, or go at any time. Blocks.
std::vector<std::string> FindFamilyFolders(PartitionId partition, const Catalog& catalog,
                                           const LocalRecords& records, const DataDirectory& data,
                                           const FolderSearch& search);

// Whether one of its closest origins and forks has no folder on this node. Blocks.
bool HasAbsentRelative(PartitionId partition, const Catalog& catalog, const LocalRecords& records,
                       const DataDirectory& data, env::FileSystem& files);

// Returns the packs that the inventories of its closest origins and forks name, and that their folders lack. The
// relatives may not have noticed that damage yet. Blocks.
std::set<std::string> ListPacksLostByRelatives(PartitionId partition, const Catalog& catalog,
                                               const LocalRecords& records,
                                               const DataDirectory& data, const kv::Store& store,
                                               env::FileSystem& files);

}  // namespace quorate::cluster
