// What all parts of an export use.
#pragma once

#include <functional>
#include <string>

#include "base/digest.h"
#include "base/result.h"
#include "env/child.h"
#include "env/file_system.h"
#include "env/posix/file_system.h"
#include "env/random.h"
#include "exporter/report.h"

namespace quorate::exporter {

// For files that no later run reads.
class ScratchFileSystem final : public env::PosixFileSystem {
 public:
  Status Sync(const std::string& /*path*/) override { return Ok(); }
  Status SyncFileSystem(const std::string& /*path*/) override { return Ok(); }
};

struct ExportEnv {
  env::FileSystem& files;
  env::FileSystem& scratch_files;
  env::ChildLauncher& children;
  env::Random& random;
  Reporter& reporter;
  // Writes an LFS file from the bucket to a new path. It is null if no bucket is known.
  std::function<Status(const Sha256Digest& id, const std::string& path)> fetch_from_bucket{};
};

}  // namespace quorate::exporter
