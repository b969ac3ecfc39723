// These functions let the archive use the LFS files that are in a bucket (offload/README.md). Both block.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "archive/storage/storage.h"
#include "base/result.h"
#include "txn/lfs_records.h"

namespace quorate::archive {

// Passes the bytes of a file to `sink`. Fails if they turn out not to have its id.
using ReadFromBucket = std::function<Status(const txn::LfsFile& file, const Storage::Append& sink)>;

struct BucketCopy {
  std::uint32_t number = 0;  // 0: the file must stay on the replicas.
  std::string checksums{};   // The value for txn::LfsFile::checksums.
  // The bucket keeps the copy while this exists. Keep it until the entry that names the copy is applied.
  std::shared_ptr<const void> hold{};
};
// Passes the bytes of a file to its argument, each time from their beginning.
using ProduceBytes = std::function<Status(const Storage::Append&)>;
// Fails with kCorruption if the bytes do not have the file's id.
using WriteToBucket =
    std::function<Result<BucketCopy>(const txn::LfsFile& file, const ProduceBytes& produce)>;

}  // namespace quorate::archive
