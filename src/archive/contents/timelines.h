// Which timeline of a repository has which moment. docs/formats/archive.md. Calls block, and fail like ArchiveFiles.
#pragma once

#include <cstdint>
#include <vector>

#include "archive/contents/archived_state.h"
#include "archive/contents/contents.h"
#include "archive/format/archive_files.h"
#include "archive/format/segment.h"
#include "base/result.h"
#include "cluster/common/repository.h"

namespace quorate::archive {

struct ChosenTimeline {
  std::vector<SegmentName> segments{};  // None: the repository has no timeline.
  // A later timeline confirms that the last segment has the last change of the moment.
  bool ends_at_moment = false;
  // Not 0: this later timeline has not caught up. So the repository may have had other changes than the segments end with.
  std::uint32_t unfinished = 0;
  // The segments of the newest timeline, if that is another one. It has the changes that follow the moment.
  std::vector<SegmentName> newest{};
};
Result<ChosenTimeline> ChooseTimeline(const ArchiveFiles& files, const ArchivedRepository& archived,
                                      const Until& until);

// For the writer of the first segment of a timeline: from when on it is the repository's history, in microseconds.
Result<std::int64_t> FindSince(const ArchiveFiles& files, const cluster::StoredRepository& stored,
                               const ArchivedState& archived_state, std::int64_t now_unix_micros);

}  // namespace quorate::archive
