// LfsInventory compares the LFS files of each replica that has opened with their records, in the background. It looks only
// at names and sizes. Scrubbing reads the bytes.
//
// One thread at a time; blocks on the disk.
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
  // Called at most once for each opening of a partition.
  using OnDamage = std::function<void(PartitionId, const Error&)>;

  // `files` outlives it.
  LfsInventory(env::FileSystem& files, OnDamage on_damage)
      : files_(files), on_damage_(std::move(on_damage)) {}

  // Once a second, with all open partitions. Looks at some thousand files.
  void Continue(const std::vector<std::shared_ptr<Partition>>& open);

 private:
  Result<std::size_t> CompareNextRange(Partition& partition, int& ranges_left);

  env::FileSystem& files_;
  const OnDamage on_damage_;
  // A range has the files whose ids begin with the same byte.
  std::map<std::weak_ptr<Partition>, int, std::owner_less<>> ranges_left_;
};

}  // namespace quorate::cluster
