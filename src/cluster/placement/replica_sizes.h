// ReplicaSizes keeps the records of how much disk the large replicas of this node take (LocalRecords), so
// that the cluster can spread the data over its nodes.
//
// A partition is measured while it is open, and once more after it was closed. Then it does not grow, and its record holds.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/partition/partition.h"

namespace quorate::cluster {

class ReplicaSizes {
 public:
  // All outlive it.
  ReplicaSizes(const NodeEnv& env, const NodeStores& stores, LocalRecords& records)
      : env_(env), stores_(stores), records_(records) {}

  ReplicaSizes(const ReplicaSizes&) = delete;
  ReplicaSizes& operator=(const ReplicaSizes&) = delete;

  // Every few seconds, on one thread. Reads the directories of some partitions that have changed.
  // `open` is in the order of ids. Now and then, records without a replica are dropped.
  void Poll(std::vector<std::shared_ptr<Partition>> open);
  // On the same thread. `objects` is ObjectStore::objects_directory(). Returns false if it has no files yet.
  bool Measure(PartitionId partition, const std::string& objects);

 private:
  struct Seen {
    Lsn applied;
    std::chrono::nanoseconds at;
  };

  void DropLost();

  const NodeEnv& env_;
  const NodeStores& stores_;
  LocalRecords& records_;
  PartitionId last_{};                    // That was measured.
  std::chrono::nanoseconds drops_at_{0};  // Records without a replica.
  std::map<PartitionId, Seen> seen_;      // When open partitions were measured.
};

}  // namespace quorate::cluster
