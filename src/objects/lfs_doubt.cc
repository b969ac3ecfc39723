#include "objects/lfs_doubt.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <array>
#include <ctime>

namespace quorate::objects {
namespace {

constexpr std::time_t kDoubtedTime = 347'155'200;  // 1981-01-01 00:00:00 UTC

void SetModificationTime(const std::string& path, timespec time) {
  const std::array times = {timespec{.tv_sec = 0, .tv_nsec = UTIME_OMIT}, time};
  static_cast<void>(::utimensat(AT_FDCWD, path.c_str(), times.data(), 0));
}

}  // namespace

void DoubtLfsFile(const std::string& path) {
  SetModificationTime(path, {.tv_sec = kDoubtedTime, .tv_nsec = 0});
}

bool IsLfsFileDoubted(const std::string& path) {
  struct stat found {};
  return ::stat(path.c_str(), &found) == 0 && found.st_mtim.tv_sec == kDoubtedTime;
}

void TrustLfsFile(const std::string& path) {
  SetModificationTime(path, {.tv_sec = 0, .tv_nsec = UTIME_NOW});
}

}  // namespace quorate::objects
