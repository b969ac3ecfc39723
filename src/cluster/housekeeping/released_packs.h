// ReleasedPacks has Housekeeping look at the relatives of a replica that has left this node. A pack that they shared with it
// may keep pruned objects, whose space they can now free. After a crash, the weekly review of shared packs finds them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/repositories/repositories.h"

namespace quorate::cluster {

class ReleasedPacks {
 public:
  // The referenced objects must outlive the ReleasedPacks.
  struct Deps {
    const NodeEnv& env;
    const DataDirectory& data;
    const LocalRecords& records;
    const PartitionRegistry& registry;
    const Catalog& catalog;
  };
  explicit ReleasedPacks(const Deps& deps) : deps_(deps) {}

  // Records that a replica is leaving this node. Must be called while the catalog still has the
  // partition. Safe from any thread. Does not block.
  void NoteLeaving(PartitionId partition);
  // Must be called every few seconds, on one thread at a time. Blocks.
  void Poll(Repositories& repositories);

 private:
  struct Leaving {
    std::vector<PartitionId> relatives;
    int polls_left;
  };
  std::string FolderOf(PartitionId partition) const {
    return deps_.data.partition(deps_.records.StoredAs(partition));
  }

  const Deps deps_;
  Mutex mutex_;
  std::map<PartitionId, Leaving> leaving_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
