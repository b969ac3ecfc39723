// ScratchFolder: a private folder below TMPDIR, which the destructor removes. It is locked while it is in use,
// so that a later run can remove the folders of a killed one.
#pragma once

#include <filesystem>
#include <memory>
#include <utility>

#include "base/result.h"
#include "env/posix/file_descriptor.h"

namespace quorate::cli {

class ScratchFolder {
 public:
  static Result<std::unique_ptr<ScratchFolder>> Make();
  static void RemoveAbandoned();

  ScratchFolder(std::filesystem::path path, env::FileDescriptor lock)
      : path_(std::move(path)), lock_(std::move(lock)) {}
  ~ScratchFolder();
  ScratchFolder(const ScratchFolder&) = delete;
  ScratchFolder& operator=(const ScratchFolder&) = delete;

  const std::filesystem::path& path() const { return path_; }

 private:
  const std::filesystem::path path_;
  const env::FileDescriptor lock_;
};

}  // namespace quorate::cli
