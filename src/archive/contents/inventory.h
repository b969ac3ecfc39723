// Which moments an archive can restore: its timelines, and when each repository existed.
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
    std::int64_t to = 0;  // Its last manifest.
  };
  struct Life {
    std::string name{};
    std::int64_t from = 0;             // The first manifest that was read and has it.
    std::optional<std::int64_t> to{};  // The first one that lacks it.
    bool ended_with_timeline = false;  // Otherwise it was deleted or renamed.
    std::string renamed_to{};
    // When each timeline of its own was first recorded, with its last position.
    std::vector<std::pair<std::int64_t, ArchivedPosition>> positions{};
  };
  std::vector<Timeline> timelines{};
  std::vector<Life> repositories{};         // By name and time.
  std::optional<std::int64_t> read_from{};  // Older manifests were not read.
  std::vector<Error> damage{};
};

// Reads about the newest `files_max` files below server/. Blocks.
Result<Inventory> TakeInventory(const ArchiveFiles& files, std::size_t files_max,
                                std::int64_t now_unix_micros = kLatest);

}  // namespace quorate::archive
