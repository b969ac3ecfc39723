#include "server/data/private_directory.h"

#include <fmt/format.h>
#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "env/posix/file_system.h"
#include "env/posix/system_error.h"

namespace quorate::server {
namespace {

namespace fs = std::filesystem;

// Follows a symbolic link.
void CloseFolder(const fs::path& folder) {
  if (IsOpenToOthers(folder)) {
    std::error_code ignored;
    fs::permissions(folder, fs::perms::others_all, fs::perm_options::remove, ignored);
  }
}

// Ends early after an error.
template <class Visit>
void ForEachEntry(const fs::path& folder, Visit visit) {
  std::error_code error;
  for (fs::directory_iterator entry(folder, error); entry != fs::directory_iterator();
       entry.increment(error)) {
    visit(*entry);
  }
}

}  // namespace

Status CreatePrivateDirectory(const std::string& path) {
  const fs::path directory = path.substr(0, path.find_last_not_of('/') + 1);
  if (directory.has_parent_path()) {
    QUORATE_TRY(env::PosixFileSystem().CreateDirectories(directory.parent_path()));
  }
  if (::mkdir(path.c_str(), S_IRWXU) == 0) {
    return Ok();
  }
  if (errno != EEXIST) {
    return env::SystemError(errno, "create directory " + path);
  }
  std::error_code ignored;  // The caller finds out whether it can use the directory.
  bool is_empty = fs::is_directory(path, ignored);
  ForEachEntry(path, [&is_empty](const fs::directory_entry& entry) {
    is_empty = is_empty && entry.path().filename() == "lost+found";
  });
  if (is_empty) {
    CloseFolder(path);
  }
  return Ok();
}

void CloseToOthers(const std::string& data) {
  const fs::path top = data;
  for (const fs::path& folder : {top, top / "db", top / "partitions", top / "views"}) {
    CloseFolder(folder);
  }
  ForEachEntry(top / "partitions", [](const fs::directory_entry& entry) {
    if (std::error_code ignored; entry.is_symlink(ignored)) {
      CloseFolder(entry.path());
    }
  });
}

bool IsOpenToOthers(const std::string& path) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0 && (status.st_mode & S_IXOTH) != 0;
}

Status BecomeOwnerOf(const std::string& data) {
  struct stat folder {};
  if (::geteuid() != 0 || ::stat(data.c_str(), &folder) != 0 || folder.st_uid == 0) {
    return Ok();
  }
  if (::setgroups(0, nullptr) != 0 || ::setgid(folder.st_gid) != 0 ||
      ::setuid(folder.st_uid) != 0) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{} belongs to account {}: run this command as that account", data,
                             folder.st_uid));
  }
  return Ok();
}

}  // namespace quorate::server
