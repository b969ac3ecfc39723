#include "env/posix/private_path.h"

#include <sys/stat.h>
#include <unistd.h>

#include <tuple>

namespace quorate::env {

void MakePrivate(const std::string& path) {
  constexpr mode_t kOfOthers = S_IRWXG | S_IRWXO;
  struct stat status {};
  if (::lstat(path.c_str(), &status) == 0 && !S_ISLNK(status.st_mode) &&
      (status.st_mode & kOfOthers) != 0) {
    std::ignore = ::chmod(path.c_str(), status.st_mode & ALLPERMS & ~kOfOthers);
  }
}

void GiveToOwnerOf(const std::string& model, const std::string& path) {
  struct stat wanted {};
  struct stat status {};
  if (::geteuid() == 0 && ::stat(model.c_str(), &wanted) == 0 && wanted.st_uid != 0 &&
      ::lstat(path.c_str(), &status) == 0 && status.st_uid == 0) {
    std::ignore = ::lchown(path.c_str(), wanted.st_uid, wanted.st_gid);
  }
}

}  // namespace quorate::env
