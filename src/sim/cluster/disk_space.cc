#include "sim/cluster/disk_space.h"

#include <fts.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <set>

#include "base/check.h"

namespace quorate::sim {
namespace {

// Nodes ask several times a second, for which std::filesystem is too slow. Files may come and go meanwhile.
std::uint64_t SumDistinctFiles(std::string folder) {
  const std::array<char*, 2> roots = {folder.data(), nullptr};
  FTS* const walk = ::fts_open(roots.data(), FTS_PHYSICAL | FTS_NOCHDIR, nullptr);
  QUORATE_CHECK(walk != nullptr);
  std::set<ino_t> linked;
  std::uint64_t bytes = 0;
  while (const FTSENT* const entry = ::fts_read(walk)) {
    const struct stat* const file = entry->fts_statp;
    if (entry->fts_info == FTS_F && (file->st_nlink == 1 || linked.insert(file->st_ino).second)) {
      bytes += static_cast<std::uint64_t>(file->st_size);
    }
  }
  ::fts_close(walk);
  return bytes;
}

}  // namespace

std::uint64_t DiskSpace::MeasureFree(const std::string& folder) {
  const std::uint64_t size = size_;
  const std::uint64_t free = size - std::min(size, SumDistinctFiles(folder));
  for (std::uint64_t least = least_free_;
       free < least && !least_free_.compare_exchange_weak(least, free);) {
  }
  return free;
}

}  // namespace quorate::sim
