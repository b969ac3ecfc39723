// Applies to a restored repository the hideRefs and protect.* settings by which later segments took
// rights away. Calls block, and may be repeated after an interruption.
#pragma once

#include <vector>

#include "archive/contents/contents.h"
#include "archive/format/archive_files.h"
#include "archive/format/segment.h"
#include "archive/restore/restore.h"
#include "base/result.h"
#include "cluster/common/repository.h"

namespace quorate::archive {

struct LaterSegments {
  std::vector<SegmentName> own{};  // The timeline of the moment.
  // The last entry of `own` that the repository has.
  Lsn restored{};
  std::vector<SegmentName> newest{};  // Another timeline that has replaced it, or none.
};

// Sets Restored::revoked. With `revives`, the call changes no setting. It skips a damaged segment
// with a warning.
Status RepeatLaterRules(const ArchiveFiles& files, const ArchivedRepository& archived,
                        const LaterSegments& later, bool revives, cluster::Repository& repository,
                        Restored& restored);

}  // namespace quorate::archive
