// ReplicaSizes keeps the records of how much disk the large replicas of this node take (LocalRecords), so
// that the cluster can spread the data over its nodes.
//
// A partition is measured while it is open, and once more after it was closed. A closed partition
// does not grow, so its record stays valid.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/partition.h"

namespace quorate::cluster {

class ReplicaSizes {
 public:
  // The referenced objects must outlive the ReplicaSizes.
  struct Deps {
    const NodeEnv& env;
    const NodeStores& stores;
    LocalRecords& records;
    const Catalog& catalog;
    // Calls DataDirectory::partition().
    std::function<std::string(StorageId storage_id)> folder_of;
  };

  explicit ReplicaSizes(Deps deps) : deps_(std::move(deps)) {}

  ReplicaSizes(const ReplicaSizes&) = delete;
  ReplicaSizes& operator=(const ReplicaSizes&) = delete;

  // Must be called every few seconds, on one thread. Reads the directories of some partitions that
  // have changed. `open` is in the order of ids, and `closed` lists the partitions that were closed
  // since the last call. Now and then, records without a replica are dropped. Returns the
  // partitions whose records have changed.
  std::vector<PartitionId> Poll(std::vector<std::shared_ptr<Partition>> open,
                                const std::vector<PartitionId>& closed);

  // Returns the size in bytes of the largest replica that was set aside and still awaits its copy.
  // Each call reads only a few more folders. Must be called on the thread of Poll().
  std::uint64_t MeasureLargestFormer();

 private:
  struct Seen {
    Lsn applied;
    std::chrono::nanoseconds at;
  };

  void MeasureOpen(std::vector<std::shared_ptr<Partition>> open);
  void ReviewRecords();
  // MeasureWithRelatives() and Measure() return false if the replica has no files yet.
  bool MeasureWithRelatives(PartitionId partition);
  bool Measure(PartitionId partition);
  bool HasRelatives(PartitionId partition) const;

  const Deps deps_;
  PartitionId last_{};                // The partition that was measured last.
  std::map<PartitionId, Seen> seen_;  // The last measurement of each open partition.
  std::vector<PartitionId> changed_;  // The partitions whose records this Poll() has changed.
  PartitionId reviewed_{};            // The last partition whose record was reviewed.
  std::chrono::nanoseconds reviews_at_{0};
  bool is_first_review_ = true;
  std::map<StorageId, std::uint64_t> former_;  // The bytes of replicas that were set aside.
};

}  // namespace quorate::cluster
