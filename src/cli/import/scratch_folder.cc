#include "cli/import/scratch_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kScratchPrefix = "quorate-import-";

// Returns a closed descriptor unless the folder is the caller's, and not in use.
env::FileDescriptor LockScratch(const fs::path& path, int how) {
  env::FileDescriptor folder(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  struct stat status {};
  if (::fstat(folder.fd(), &status) != 0 || status.st_uid != ::geteuid() ||
      ::flock(folder.fd(), how) != 0) {
    folder.Close();
  }
  return folder;
}

}  // namespace

Result<std::unique_ptr<ScratchFolder>> ScratchFolder::Make() {
  std::error_code error;
  std::string path =
      fs::absolute(fs::temp_directory_path(error) / kScratchPrefix, error).string() + "XXXXXX";
  if (error || ::mkdtemp(path.data()) == nullptr) {
    return Error(Code::kInternal,
                 "cannot make a folder below TMPDIR: " +
                     (error ? error.message() : std::generic_category().message(errno)));
  }
  env::FileDescriptor lock = LockScratch(path, LOCK_EX);
  // The mark follows the lock, so no other run removes a folder that is about to be locked.
  fs::create_directory(fs::path(path) / kScratchPrefix, error);
  return std::make_unique<ScratchFolder>(path, std::move(lock));
}

void ScratchFolder::RemoveAbandoned() {
  std::error_code error;
  for (fs::directory_iterator entry(fs::temp_directory_path(error), error), end;
       !error && entry != end; entry.increment(error)) {
    std::error_code ignored;
    if (entry->path().filename().string().starts_with(kScratchPrefix) &&
        fs::exists(entry->path() / kScratchPrefix, ignored) &&
        LockScratch(entry->path(), LOCK_EX | LOCK_NB).is_open()) {
      fs::remove_all(entry->path(), ignored);
    }
  }
}

ScratchFolder::~ScratchFolder() {
  std::error_code ignored;  // The next run tries again.
  fs::remove_all(path_, ignored);
}

}  // namespace quorate::cli
