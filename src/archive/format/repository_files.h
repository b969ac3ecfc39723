// Lists and reads the folder of one partition in an archive. Calls block, and fail like
// ArchiveFiles.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/format/segment.h"
#include "archive/format/segment_chain.h"
#include "base/ids.h"
#include "base/result.h"

namespace quorate::archive {

// Returns the path of the partition's folder, with a final slash.
std::string FolderOf(PartitionId partition);
// Returns all partitions that have a folder, in ascending order.
Result<std::vector<PartitionId>> ListPartitions(const ArchiveFiles& files);

// The segments of each timeline, without their packs and claims.
using Timelines = std::map<std::uint32_t, std::vector<SegmentName>>;
Result<Timelines> ListTimelines(const ArchiveFiles& files, PartitionId partition,
                                Storage::Sizes sizes = Storage::Sizes::kOmitted);

// Returns the chain of the newest timeline.
Result<SegmentChain> ListChain(const ArchiveFiles& files, PartitionId partition,
                               Storage::Sizes sizes = Storage::Sizes::kOmitted);

Timelines TimelinesOf(const std::vector<ListedFile>& folder);

struct StoredSegment {
  Segment segment;
  // The link by which a following segment refers to this one.
  Predecessor link;
  std::size_t file_bytes = 0;
};
// Reads a segment, which always has at least one change. Fails with kCorruption if the file is
// missing or damaged, or its contents do not match its name.
Result<StoredSegment> ReadSegment(const ArchiveFiles& files, PartitionId partition,
                                  const SegmentName& name);
// Returns the newest readable segment among `names`. It tries only the newest few, and returns
// nullopt if these are all damaged.
Result<std::optional<Segment>> ReadAnySegment(const ArchiveFiles& files, PartitionId partition,
                                              std::vector<SegmentName> names);
// Reads the segment with the first archived change of a timeline. REQUIRES: `names` is not empty.
Result<Segment> ReadFirstSegment(const ArchiveFiles& files, PartitionId partition,
                                 const std::vector<SegmentName>& names);

// Streams a pack to `sink`, and verifies its digest at the end.
Status ReadPack(const ArchiveFiles& files, const SharedPack& pack,
                const ArchiveFiles::Append& sink);
// REQUIRES: the segment has a pack.
SharedPack PackOf(PartitionId partition, const Segment& segment);

}  // namespace quorate::archive
