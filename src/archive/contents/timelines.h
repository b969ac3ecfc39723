// Chooses the timeline of a repository that covers a moment. See docs/formats/archive.md. Calls
// block, and fail like ArchiveFiles.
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
  // Empty if the repository has no timeline.
  std::vector<SegmentName> segments{};
  // True if a later timeline confirms that the last segment has the last change of the moment.
  bool ends_at_moment = false;
  // If not 0, the number of a later timeline that has not caught up. The repository may then have
  // had other changes than those with which `segments` end.
  std::uint32_t unfinished = 0;
  // The segments of the newest timeline, if that is another one. It has the changes that follow the moment.
  std::vector<SegmentName> newest{};
};
Result<ChosenTimeline> ChooseTimeline(const ArchiveFiles& files, const ArchivedRepository& archived,
                                      const Until& until);

// Returns Segment::since for the first segment of a new timeline: the time from which it is the
// repository's history, in microseconds.
Result<std::int64_t> FindSince(const ArchiveFiles& files, const cluster::StoredRepository& stored,
                               const ArchivedState& archived_state, std::int64_t now_unix_micros);

}  // namespace quorate::archive
