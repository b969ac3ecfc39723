// What all parts of an export use.
#pragma once

#include <string>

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
};

}  // namespace quorate::exporter
