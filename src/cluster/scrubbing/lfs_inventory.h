// LfsInventory compares the LFS files of each replica that has opened with their records, in the background. It looks only
// at names and sizes. Scrubbing reads the bytes.
//
// One thread at a time may call it. Calls block on the disk.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cluster/partition/partition.h"
#include "env/file_system.h"

namespace quorate::cluster {

class LfsInventory {
 public:
  // The callback runs at most once for each opening of a partition.
  using OnDamage = std::function<void(PartitionId, const Error&)>;

  // `files` must outlive the LfsInventory.
  LfsInventory(env::FileSystem& files, OnDamage on_damage)
      : files_(files), on_damage_(std::move(on_damage)) {}

  // Compares the next few thousand files. Must be called once a second with all open partitions.
  // Returns whether the next call may have more to do.
  bool Continue(const std::vector<std::shared_ptr<Partition>>& open);

 private:
  Result<std::size_t> CompareNextRange(Partition& partition, int& ranges_left);

  env::FileSystem& files_;
  const OnDamage on_damage_;
  // The number of ranges that are left for each partition. A range consists of the files whose ids
  // begin with the same byte.
  std::map<std::weak_ptr<Partition>, int, std::owner_less<>> ranges_left_;
};

}  // namespace quorate::cluster
