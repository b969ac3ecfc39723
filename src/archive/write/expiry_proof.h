// Proves that a timeline can be restored without the files that expiry is about to delete. Blocks.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/format/segment.h"
#include "archive/restore/test_restore.h"
#include "base/result.h"

namespace quorate::archive {

// Restores `start` and all segments of `timeline` that follow it. The references must have the
// digests that the server wrote into these segments, and a base must agree with the segment that it
// replaces. Returns the paths of the files on which the proof rests. Fails like `restore_test`.
Result<std::set<std::string>> ProveRestorable(const ArchiveFiles& files, PartitionId partition,
                                              const SegmentName& start,
                                              const std::vector<SegmentName>& timeline,
                                              const RestoreTestRunner& restore_test);

}  // namespace quorate::archive
