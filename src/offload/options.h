// Options holds the settings of the table [lfs].
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "archive/format/archive_files.h"

namespace quorate::offload {

struct Options {
  // Returns the time from one round of the collector to the next.
  std::chrono::seconds round() const {
    const std::chrono::seconds shortest =
        check_interval.count() == 0 ? grace : std::min(grace, check_interval);
    return std::clamp<std::chrono::seconds>(shortest / 4, std::chrono::seconds(1),
                                            std::chrono::hours(6));
  }

  // Returns the time from one look at the owner of the bucket to the next.
  std::chrono::seconds watch() const { return std::min(round(), std::chrono::seconds(20)); }

  archive::ArchivePlace place{};    // Without a target, no file moves.
  archive::ArchivePlace archive{};  // The source of repairs. It may have no target.
  std::uint64_t cache_bytes = 0;
  // A copy is deleted when no repository has named it for so much running time.
  std::chrono::seconds grace = std::chrono::days(14);
  std::chrono::seconds check_interval{0};  // Each copy is read once in this time. 0: never.
  std::chrono::seconds link_lifetime{0};   // 0: downloads are not redirected.
};

}  // namespace quorate::offload
