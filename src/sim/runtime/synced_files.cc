#include "sim/runtime/synced_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <map>
#include <mutex>
#include <tuple>

namespace quorate::sim {
namespace {

// The number of a file may have belonged to another one, but not its birth.
using File = std::tuple<std::uint32_t, std::uint32_t, std::uint64_t, std::int64_t, std::uint32_t>;

File FileOf(const struct statx& found) {
  return {found.stx_dev_major, found.stx_dev_minor, found.stx_ino, found.stx_btime.tv_sec,
          found.stx_btime.tv_nsec};
}

constexpr unsigned kWanted = STATX_INO | STATX_SIZE | STATX_BTIME;

struct Synced {
  std::mutex mutex;
  std::map<File, std::uint64_t> sizes;
};

// Never destroyed: threads of RocksDB sync files while the process ends.
Synced& AllSynced() {
  static auto* const synced = new Synced;
  return *synced;
}

int NoteSync(int file) {
  struct statx found {};
  if (::statx(file, "", AT_EMPTY_PATH, kWanted, &found) != 0) {
    return -1;
  }
  Synced& synced = AllSynced();
  const std::lock_guard lock(synced.mutex);
  synced.sizes.insert_or_assign(FileOf(found), found.stx_size);
  return 0;
}

}  // namespace

SyncedFiles::SyncedFiles() : lock_(AllSynced().mutex) {
}

// NOLINTNEXTLINE(readability-convert-member-functions-to-static): it needs the lock.
std::uint64_t SyncedFiles::BytesOf(const std::string& path) const {
  struct statx found {};
  if (::statx(AT_FDCWD, path.c_str(), 0, kWanted, &found) != 0) {
    return 0;
  }
  const Synced& synced = AllSynced();
  const auto size = synced.sizes.find(FileOf(found));
  return size == synced.sizes.end() ? 0 : size->second;
}

}  // namespace quorate::sim

extern "C" int fdatasync(int file) {
  return quorate::sim::NoteSync(file);
}
extern "C" int fsync(int file) {
  return quorate::sim::NoteSync(file);
}
