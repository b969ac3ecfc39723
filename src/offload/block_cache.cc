#include "offload/block_cache.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/block_checksums.h"

namespace quorate::offload {
namespace {

constexpr std::size_t kCheckedPageBytes = 256 << 10;

// The minimum bounds the number of files.
std::uint64_t WeightOfBlock(std::size_t bytes) {
  return std::max<std::uint64_t>(bytes, 64 << 10);
}

}  // namespace

BlockCache::BlockCache(std::string folder, std::uint64_t bytes_max, Deps deps)
    : folder_(std::move(folder)),
      bytes_max_(bytes_max),
      deps_(std::move(deps)),
      gauge_(deps_.metrics.GetGauge("quorate_lfs_cache_bytes",
                                    "Size of the cache of the LFS bucket.", {})) {
}

std::string BlockCache::PathOf(const Block& block) const {
  return fmt::format("{}/{}", folder_, block.serial);
}

std::optional<std::string> BlockCache::Read(const BlockKey& key, std::size_t offset,
                                            std::size_t size_max) {
  MutexLock lock(mutex_);
  auto found = by_key_.find(key);
  if (found == by_key_.end()) {
    return std::nullopt;
  }
  blocks_.splice(blocks_.begin(), blocks_, found->second);
  found->second->used_at = now_;
  const Block block = *found->second;
  lock.Unlock();
  const std::size_t size = std::min(size_max, block.bytes - offset);
  const std::size_t first = offset / kCheckedPageBytes;
  const std::size_t pages = (offset + size + kCheckedPageBytes - 1) / kCheckedPageBytes - first;
  if (Result<std::string> bytes =
          deps_.files.ReadRange(PathOf(block), first * kCheckedPageBytes,
                                std::min(pages * kCheckedPageBytes, block.bytes));
      bytes &&
      ChecksumBlocks(*bytes, kCheckedPageBytes) ==
          block.checksums.substr(first * BlockChecksums::kBytes, pages * BlockChecksums::kBytes)) {
    return std::move(*bytes).substr(offset % kCheckedPageBytes, size);
  }
  Blocks removed;
  lock.Lock();
  if (found = by_key_.find(key); found != by_key_.end() && found->second->serial == block.serial) {
    Unlink(found->second, removed);
  }
  lock.Unlock();
  RemoveFiles(removed);
  return std::nullopt;
}

std::optional<PartitionId> BlockCache::FindWhole(const txn::LfsFile& file) const {
  std::map<PartitionId, std::uint64_t> bytes;
  const MutexLock lock(mutex_);
  for (auto one = by_key_.lower_bound({.id = file.id});
       one != by_key_.end() && one->first.id == file.id; ++one) {
    bytes[one->first.family] += one->second->bytes;
    if (bytes[one->first.family] == file.size) {
      return one->first.family;
    }
  }
  return std::nullopt;
}

std::uint64_t BlockCache::generation() const {
  const MutexLock lock(mutex_);
  return generation_;
}

void BlockCache::Put(const BlockKey& key, std::string_view bytes, std::uint64_t generation) {
  if (!Reserve(WeightOfBlock(bytes.size()))) {
    return;
  }
  std::string checksums = ChecksumBlocks(bytes, kCheckedPageBytes);
  MutexLock lock(mutex_);
  Blocks added = {{.key = key,
                   .serial = ++serial_,
                   .bytes = bytes.size(),
                   .checksums = std::move(checksums),
                   .used_at = now_}};
  lock.Unlock();
  const bool is_written =
      deps_.files.CreateDirectories(folder_) && deps_.files.WriteFile(PathOf(added.front()), bytes);
  lock.Lock();
  if (is_written && generation == generation_ && by_key_.emplace(key, added.begin()).second) {
    blocks_.splice(blocks_.begin(), added);
  } else {
    weight_ -= WeightOfBlock(bytes.size());
  }
  gauge_.Set(static_cast<double>(weight_));
  lock.Unlock();
  RemoveFiles(added);
}

void BlockCache::Forget(const Sha256Digest& id) {
  Blocks removed;
  MutexLock lock(mutex_);
  ++generation_;
  for (auto one = by_key_.lower_bound({.id = id}); one != by_key_.end() && one->first.id == id;) {
    Unlink((one++)->second, removed);
  }
  lock.Unlock();
  RemoveFiles(removed);
}

void BlockCache::Shrink(std::chrono::nanoseconds now, std::chrono::nanoseconds age_max) {
  Blocks removed;
  MutexLock lock(mutex_);
  now_ = now;
  while (!blocks_.empty() && now - blocks_.back().used_at > age_max) {
    Unlink(std::prev(blocks_.end()), removed);
  }
  lock.Unlock();
  RemoveFiles(removed);
  Reserve(0);
}

bool BlockCache::Reserve(std::uint64_t weight) {
  const std::uint64_t spare = std::min(deps_.spare_bytes(), 2 * bytes_max_);
  Blocks removed;
  MutexLock lock(mutex_);
  const std::uint64_t limit = std::min(bytes_max_, (weight_ + spare) / 2);
  while (weight_ + weight > limit && !blocks_.empty()) {
    Unlink(std::prev(blocks_.end()), removed);
  }
  const bool fits = weight_ + weight <= limit;
  weight_ += fits ? weight : 0;
  lock.Unlock();
  RemoveFiles(removed);
  return fits;
}

void BlockCache::Unlink(Blocks::iterator block, Blocks& removed) {
  weight_ -= WeightOfBlock(block->bytes);
  gauge_.Set(static_cast<double>(weight_));
  by_key_.erase(block->key);
  removed.splice(removed.end(), blocks_, block);
}

// The next start removes a file that stays.
void BlockCache::RemoveFiles(const Blocks& removed) {
  for (const Block& block : removed) {
    static_cast<void>(deps_.files.RemoveAll(PathOf(block)));
  }
}

}  // namespace quorate::offload
