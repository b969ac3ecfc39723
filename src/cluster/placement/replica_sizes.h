// ReplicaSizes keeps the records of how much disk the large replicas of this node take (LocalRecords), so
// that the cluster can spread the data over its nodes.
//
// A partition is measured while it is open, and once more after it was closed. Then it does not grow, and its record holds.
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
  // All references outlive it.
  struct Deps {
    const NodeEnv& env;
    const NodeStores& stores;
    LocalRecords& records;
    const Catalog& catalog;
    std::function<std::string(StorageId storage_id)> folder_of;  // DataDirectory::partition()
  };

  explicit ReplicaSizes(Deps deps) : deps_(std::move(deps)) {}

  ReplicaSizes(const ReplicaSizes&) = delete;
  ReplicaSizes& operator=(const ReplicaSizes&) = delete;

  // Every few seconds, on one thread. Reads the directories of some partitions that have changed.
  // `open` is in the order of ids, and `closed` are those that were closed since the last call. Now and then, records
  // without a replica are dropped. Returns the partitions whose records have changed.
  std::vector<PartitionId> Poll(std::vector<std::shared_ptr<Partition>> open,
                                const std::vector<PartitionId>& closed);

  // On the same thread. The size of the largest replica that was set aside, and whose copy has yet to come. Each call
  // reads only some further folders.
  std::uint64_t MeasureLargestFormer();

 private:
  struct Seen {
    Lsn applied;
    std::chrono::nanoseconds at;
  };

  void MeasureOpen(std::vector<std::shared_ptr<Partition>> open);
  void ReviewRecords();
  // These return false if the replica has no files yet.
  bool MeasureWithRelatives(PartitionId partition);
  bool Measure(PartitionId partition);
  bool HasRelatives(PartitionId partition) const;

  const Deps deps_;
  PartitionId last_{};                // That was measured.
  std::map<PartitionId, Seen> seen_;  // When open partitions were measured.
  std::vector<PartitionId> changed_;  // In this Poll().
  PartitionId reviewed_{};            // The last one so far.
  std::chrono::nanoseconds reviews_at_{0};
  bool is_first_review_ = true;
  std::map<StorageId, std::uint64_t> former_;  // The bytes of replicas that were set aside.
};

}  // namespace quorate::cluster
