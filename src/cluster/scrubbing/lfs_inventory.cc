#include "cluster/scrubbing/lfs_inventory.h"

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "env/device_error.h"
#include "objects/lfs_store.h"
#include "txn/lfs_records.h"

namespace quorate::cluster {
namespace {

constexpr int kLfsRanges = 256;
constexpr std::size_t kInventoryStepsMax = 5000;

Status CompareWithRecord(const txn::LfsFile& file, const objects::LfsStore& lfs,
                         env::FileSystem& files) {
  const Result<std::uint64_t> size = files.FileSize(lfs.PathOf(file.id));
  if (size ? *size == file.size : env::IsShortage(size)) {
    return Ok();
  }
  return Error(Code::kCorruption,
               fmt::format("LFS file {} is missing, or has another size", file.id.ToHex()));
}

}  // namespace

bool LfsInventory::Continue(const std::vector<std::shared_ptr<Partition>>& open) {
  std::erase_if(ranges_left_, [](const auto& one) { return one.first.expired(); });
  std::size_t steps = 0;
  for (const std::shared_ptr<Partition>& partition : open) {
    int& left = ranges_left_.try_emplace(partition, kLfsRanges).first->second;
    while (left > 0 && steps < kInventoryStepsMax) {
      const Result<std::size_t> files = CompareNextRange(*partition, left);
      if (!files) {
        break;  // The replica is closing or fenced, or the store reports its own failure.
      }
      steps += 1 + *files;
    }
  }
  return steps >= kInventoryStepsMax;
}

// Returns the number of files.
Result<std::size_t> LfsInventory::CompareNextRange(Partition& partition, int& ranges_left) {
  const objects::LfsStore& lfs = partition.objects().lfs();
  const objects::LfsStore::Hold hold = lfs.HoldAll();
  const txn::Snapshot snapshot = QUORATE_TRY(partition.transactions().LocalSnapshot());
  std::size_t files = 0;
  if (!QUORATE_TRY(snapshot.HasHadLfsFiles())) {
    ranges_left = 0;
    return files;
  }
  Status compared = Ok();
  const std::string prefix = fmt::format("{}{:02x}", txn::kLfsFilePrefix, ranges_left - 1);
  QUORATE_TRY(snapshot.ForEachKey(prefix, [&](std::string_view key, std::string_view value) {
    const Result<txn::LfsFile> file = txn::ParseLfsFile(key, value);
    compared = file ? CompareWithRecord(*file, lfs, files_) : Status(file.error());
    if (!compared && file) {
      const Result<bool> keeps = txn::KeepsLfsBytes(snapshot, file->id);
      compared = keeps && !*keeps ? Ok() : compared;
    }
    ++files;
    return compared.has_value();
  }));
  ranges_left = compared ? ranges_left - 1 : 0;
  if (!compared) {
    on_damage_(partition.id(), compared.error());
  }
  return files;
}

}  // namespace quorate::cluster
