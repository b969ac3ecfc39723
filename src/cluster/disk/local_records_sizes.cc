// The records of how large the replicas are.
#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "cluster/disk/local_record_codec.h"
#include "cluster/disk/local_records.h"

namespace quorate::cluster {
namespace {

Result<LocalRecords::Sizes> ReadSizeRecords(kv::Store& store, LocalKind kind) {
  LocalRecords::Sizes sizes;
  const auto it = ScanLocalRecords(store, kind);
  for (; it->Valid(); it->Next()) {
    if (it->value().size() == 1 + 8) {  // Otherwise it is measured again.
      sizes.emplace(PartitionId{ReadBigEndian64(it->key().substr(8 + 1))},
                    ReadBigEndian64(it->value().substr(1)));
    }
  }
  QUORATE_TRY(it->status());
  return sizes;
}

std::uint64_t FindSizeRecord(const LocalRecords::Sizes& sizes, PartitionId partition) {
  const auto found = sizes.find(partition);
  return found == sizes.end() ? 0 : found->second;
}

void PutSizeRecord(LocalKind kind, PartitionId partition, std::uint64_t bytes,
                   LocalRecords::Sizes& sizes, kv::WriteBatch& batch) {
  if (bytes > 0) {
    sizes.insert_or_assign(partition, bytes);
    batch.Put(kv::Family::kState, LocalKey(kind, partition), EncodeNumbers({bytes}));
  } else if (sizes.erase(partition) > 0) {
    batch.Delete(kv::Family::kState, LocalKey(kind, partition));
  }
}

}  // namespace

Status LocalRecords::LoadSizes() {
  sizes_ = QUORATE_TRY(ReadSizeRecords(store_, LocalKind::kSize));
  shared_sizes_ = QUORATE_TRY(ReadSizeRecords(store_, LocalKind::kSharedSize));
  sum_of_sizes_ = 0;
  for (const auto& [partition, bytes] : sizes_) {
    sum_of_sizes_ += bytes;
  }
  return Ok();
}

std::uint64_t LocalRecords::SizeOf(PartitionId partition) const {
  const MutexLock lock(mutex_);
  return FindSizeRecord(sizes_, partition);
}

// A stored record of shared bytes may be older than the record of the size.
std::uint64_t LocalRecords::SharedSizeOf(PartitionId partition) const {
  const MutexLock lock(mutex_);
  return std::min(FindSizeRecord(shared_sizes_, partition), FindSizeRecord(sizes_, partition));
}

std::uint64_t LocalRecords::SumOfSizes() const {
  const MutexLock lock(mutex_);
  return sum_of_sizes_;
}

std::optional<PartitionId> LocalRecords::FindSizeAfter(PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto next = sizes_.upper_bound(partition);
  return next == sizes_.end() ? std::nullopt : std::optional(next->first);
}

Status LocalRecords::SaveSize(PartitionId partition, std::uint64_t bytes, std::uint64_t shared) {
  kv::WriteBatch batch;
  {
    const MutexLock lock(mutex_);
    sum_of_sizes_ = sum_of_sizes_ - FindSizeRecord(sizes_, partition) + bytes;
    PutSizeRecord(LocalKind::kSize, partition, bytes, sizes_, batch);
    PutSizeRecord(LocalKind::kSharedSize, partition, shared, shared_sizes_, batch);
  }
  return batch.empty() ? Ok() : store_.Write(std::move(batch), {});
}

}  // namespace quorate::cluster
