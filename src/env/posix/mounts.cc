#include "env/posix/mounts.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "env/posix/file_descriptor.h"
#include "env/posix/system_error.h"

namespace quorate::env {
namespace {

class PosixVolume final : public Volume {
 public:
  PosixVolume(FileDescriptor file, std::uint64_t id, std::string path)
      : file_(std::move(file)), id_(id), path_(std::move(path)) {}

  std::uint64_t id() const override { return id_; }

  Status Sync() override {
    if (::syncfs(file_.fd()) != 0) {
      return SystemError(errno, "syncfs " + path_);
    }
    return Ok();
  }

  Result<FreeSpace> GetFreeSpace() override {
    struct statvfs stats {};
    if (::fstatvfs(file_.fd(), &stats) != 0) {
      return SystemError(errno, "statvfs " + path_);
    }
    FreeSpace space{.bytes = static_cast<std::uint64_t>(stats.f_bavail) * stats.f_frsize};
    space.used_bytes = static_cast<std::uint64_t>(stats.f_blocks - stats.f_bfree) * stats.f_frsize;
    if (stats.f_files != 0) {  // 0 of 0: the file system has no table of files, like btrfs.
      space.files = stats.f_favail;
    }
    return space;
  }

 private:
  const FileDescriptor file_;
  const std::uint64_t id_;
  const std::string path_;
};

}  // namespace

Result<std::unique_ptr<Volume>> PosixMounts::OpenVolume(const std::string& path) {
  FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat stats {};
  if (!file.is_open() || ::fstat(file.fd(), &stats) != 0) {
    return SystemError(errno, "open " + path);
  }
  return std::unique_ptr<Volume>(
      std::make_unique<PosixVolume>(std::move(file), std::uint64_t{stats.st_dev}, path));
}

}  // namespace quorate::env
