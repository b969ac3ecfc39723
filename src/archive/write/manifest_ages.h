// The age of a manifest is the running time (cluster/meta/running_time.h) from it to the newest one. No clock plays a part.
//
// A restore, a recovery or a start from a snapshot may continue with another counter. Each of them begins a timeline, so
// the running times of the timelines add up. A file without a running time is as old as the next one that has it.
//
// Calls block, and fail like ArchiveFiles.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/format/server_records.h"
#include "base/result.h"

namespace quorate::archive {

// Returns nullopt for a file from before cluster version 7.
Result<std::optional<ClusterProgress>> ReadProgress(const ArchiveFiles& files,
                                                    const ManifestFileName& name);

struct AgedManifest {
  // The index of the manifest among the names.
  std::size_t index = 0;
  std::chrono::microseconds age{};
};
// The newest file that is at least `age` old, if there is one. It bisects each timeline, so it reads few files.
Result<std::optional<AgedManifest>> FindAgedManifest(const ArchiveFiles& files,
                                                     const std::vector<ManifestFileName>& names,
                                                     std::chrono::microseconds age);

}  // namespace quorate::archive
