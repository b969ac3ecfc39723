// OfflineBucket gives `quorate restore` and `quorate export` the LFS bucket that a configuration file names. Calls block.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "archive/format/bucket_access.h"
#include "base/digest.h"
#include "base/result.h"
#include "cluster/node.h"
#include "env/posix/clock.h"
#include "env/posix/file_system.h"
#include "env/posix/spdlog_logger.h"
#include "offload/copy_writer.h"

namespace quorate::server {

class OfflineBucket {
 public:
  // Returns null for an empty `config_file`. Fails with kInvalidArgument if the file has no lfs.target.
  static Result<std::unique_ptr<OfflineBucket>> Open(const std::string& config_file);

  // Fails with kAlreadyExists if an interrupted restore into `node` has used a bucket.
  static Status CheckIsNotNeeded(cluster::Node& node);

  // Makes the bucket that of `node`, which must stand alone and outlive all uses of the result. Call it once.
  Result<archive::WriteToBucket> ClaimFor(cluster::Node& node);
  // Writes any intact copy of a file to `path`.
  Status Fetch(const Sha256Digest& id, const std::string& path);

 private:
  explicit OfflineBucket(offload::Options options) : options_(std::move(options)) {}

  const offload::Options options_;
  env::PosixFileSystem disk_;
  env::PosixClock clock_;
  env::SpdlogLogger logger_{clock_, {.level = env::Severity::kError, .json = false}};
  std::optional<offload::BucketFiles> files_;
  offload::Holds holds_;
  std::optional<offload::Ownership> ownership_;
  std::optional<offload::CopyWriter> writer_;
};

}  // namespace quorate::server
