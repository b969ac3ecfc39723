// An Inventory shows which moments an archive can restore: its timelines, and when each repository
// existed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "archive/contents/positions.h"
#include "archive/format/archive_files.h"
#include "archive/format/server_records.h"
#include "base/result.h"

namespace quorate::archive {

// Times are in microseconds since 1970.
struct Inventory {
  struct Timeline {
    std::uint32_t number = 0;
    std::int64_t from = 0;
    // The time of the timeline's last manifest.
    std::int64_t to = 0;
  };
  struct Life {
    std::string name{};
    // The time of the first manifest read that lists the repository.
    std::int64_t from = 0;
    // The time of the first manifest that no longer lists it.
    std::optional<std::int64_t> to{};
    // True if a new timeline began at `to`. Otherwise a repository with `to` was deleted or
    // renamed.
    bool ended_with_timeline = false;
    std::string renamed_to{};
    // The time at which each timeline of the repository was first recorded, with its last position.
    std::vector<std::pair<std::int64_t, ArchivedPosition>> positions{};
  };
  std::vector<Timeline> timelines{};
  // Sorted by name and time.
  std::vector<Life> repositories{};
  // If set, the manifests before this time were not read.
  std::optional<std::int64_t> read_from{};
  std::vector<Error> damage{};
};

// Reads about the newest `files_max` files below server/. Blocks.
Result<Inventory> TakeInventory(const ArchiveFiles& files, std::size_t files_max,
                                std::int64_t now_unix_micros = kLatest);

}  // namespace quorate::archive
