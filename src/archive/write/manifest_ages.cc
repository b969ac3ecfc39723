#include "archive/write/manifest_ages.h"

#include <algorithm>
#include <string_view>

namespace quorate::archive {
namespace {

using std::chrono::microseconds;

// A damaged file proves no age. It stops expiry only while the retention time needs it.
Result<std::optional<microseconds>> ReadRunningTime(const ArchiveFiles& files,
                                                    const ManifestFileName& name) {
  const Result<std::optional<ClusterProgress>> progress = ReadProgress(files, name);
  if (!progress && progress.error().code() != Code::kCorruption) {
    return progress.error();
  }
  return progress && *progress ? std::optional((*progress)->running_time) : std::nullopt;
}

}  // namespace

Result<std::optional<ClusterProgress>> ReadProgress(const ArchiveFiles& files,
                                                    const ManifestFileName& name) {
  const auto no_key = [](std::string_view, std::string_view) { return false; };
  return QUORATE_TRY(ReadManifestFile(files, name, no_key)).progress;
}

// A crash sets the counter back by up to a tick. The search may then return an older file, but never a younger one.
Result<std::optional<AgedManifest>> FindAgedManifest(const ArchiveFiles& files,
                                                     const std::vector<ManifestFileName>& names,
                                                     microseconds age) {
  microseconds later(0);  // The running time of the timelines after `end`.
  for (std::size_t end = names.size(); end > 0;) {
    const auto begin = static_cast<std::size_t>(
        std::ranges::lower_bound(names, names[end - 1].timeline, {}, &ManifestFileName::timeline) -
        names.begin());
    const std::optional<microseconds> last = QUORATE_TRY(ReadRunningTime(files, names[end - 1]));
    std::optional<AgedManifest> aged;
    microseconds longest = later;  // The greatest age that is too young.
    for (std::size_t low = begin, high = end - 1; last && low < high;) {
      const std::size_t middle = low + (high - low) / 2;
      const std::optional<microseconds> time = QUORATE_TRY(ReadRunningTime(files, names[middle]));
      const microseconds its_age = later + *last - time.value_or(*last);
      if (time && its_age < age) {
        longest = std::max(longest, its_age);
        high = middle;
        continue;
      }
      aged = time ? AgedManifest{.index = middle, .age = its_age} : aged;
      low = middle + 1;
    }
    if (aged) {
      return aged;
    }
    later = longest;
    end = begin;
  }
  return std::optional<AgedManifest>();
}

}  // namespace quorate::archive
