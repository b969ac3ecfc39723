// BlockCache keeps recently read blocks of the bucket's files on this node's disk, and evicts the least recently used. It takes
// at most half of the space that the disk would otherwise have to spare. Its folder is emptied when the node starts.
//
// Only forks share blocks. The speed of a download would otherwise reveal that another repository has the same file.
//
// Safe from any thread; calls block on the disk. A failure of the disk only causes misses, and so do wrong bytes.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "env/file_system.h"
#include "env/metrics.h"
#include "txn/lfs_records.h"

namespace quorate::offload {

struct BlockKey {
  Sha256Digest id{};
  PartitionId family{};  // cluster::Catalog::FindFirstOrigin().
  std::uint64_t block = 0;

  friend auto operator<=>(const BlockKey&, const BlockKey&) = default;
};

class BlockCache {
 public:
  // The references outlive the cache.
  struct Deps {
    env::FileSystem& files;
    env::Metrics& metrics;
    std::function<std::uint64_t()> spare_bytes;
  };
  BlockCache(std::string folder, std::uint64_t bytes_max, Deps deps);

  // Returns at most `size_max` bytes from `offset` within the block, or nullopt for a miss.
  std::optional<std::string> Read(const BlockKey& key, std::size_t offset, std::size_t size_max);
  // Returns a family for which all blocks of the file are here.
  std::optional<PartitionId> FindWhole(const txn::LfsFile& file) const;

  // Put() ignores a block if Forget() was called since `generation` was read, so read that before the block.
  std::uint64_t generation() const;
  void Put(const BlockKey& key, std::string_view bytes, std::uint64_t generation);
  void Forget(const Sha256Digest& id);
  // Evicts blocks if the disk has filled up, and those that were not used for `age_max`. Call it every few seconds.
  void Shrink(std::chrono::nanoseconds now, std::chrono::nanoseconds age_max);

 private:
  struct Block {
    BlockKey key;
    std::uint64_t serial = 0;  // The name of its file.
    std::size_t bytes = 0;
    std::string checksums;  // The BlockChecksums of its pages.
    std::chrono::nanoseconds used_at{0};
  };
  using Blocks = std::list<Block>;

  std::string PathOf(const Block& block) const;
  bool Reserve(std::uint64_t weight);
  void Unlink(Blocks::iterator block, Blocks& removed) QUORATE_REQUIRES(mutex_);
  void RemoveFiles(const Blocks& removed);

  const std::string folder_;
  const std::uint64_t bytes_max_;
  const Deps deps_;
  env::Gauge& gauge_;

  mutable Mutex mutex_;
  Blocks blocks_ QUORATE_GUARDED_BY(mutex_);  // The most recently used block is first.
  std::map<BlockKey, Blocks::iterator> by_key_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t weight_ QUORATE_GUARDED_BY(mutex_) =
      0;  // It includes the blocks that are being written.
  std::chrono::nanoseconds now_ QUORATE_GUARDED_BY(mutex_){0};  // The time of the last Shrink().
  std::uint64_t serial_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::uint64_t generation_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::offload
