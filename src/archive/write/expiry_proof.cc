#include "archive/write/expiry_proof.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "archive/format/repository_files.h"

namespace quorate::archive {
namespace {

// The server wrote the two from different snapshots, one from the history and one from the references.
Status CompareWithReplaced(const ArchiveFiles& files, PartitionId partition,
                           const SegmentName& name, const Segment& base) {
  const std::optional<SegmentName> before = SegmentName::Parse(base.follows.name);
  if (!before || before->range.last != name.range.last) {
    return Ok();
  }
  const Result<StoredSegment> read = ReadSegment(files, partition, *before);
  if (!read) {  // The base may be the cure for that damage.
    return read.error().code() == Code::kCorruption ? Ok() : Status(read.error());
  }
  const std::string& digest = read->segment.refs_digest;
  return digest.empty() || digest == base.refs_digest
             ? Ok()
             : Status(Damaged(FolderOf(partition) + name.ToString(),
                              "its references differ from those of the segment before it"));
}

// The manifest may no longer list the repository, or list another one under this partition.
Result<ArchivedRepository> ReadStart(const ArchiveFiles& files, PartitionId partition,
                                     const SegmentName& start) {
  const Segment segment = QUORATE_TRY(ReadSegment(files, partition, start)).segment;
  QUORATE_TRY(CompareWithReplaced(files, partition, start, segment));
  return ArchivedRepository{.name = segment.repository,
                            .partition = partition,
                            .format = segment.format,
                            .default_branch = "refs/heads/main",
                            .identity = {.random = segment.id}};
}

}  // namespace

Result<std::set<std::string>> ProveRestorable(const ArchiveFiles& files, PartitionId partition,
                                              const SegmentName& start,
                                              const std::vector<SegmentName>& timeline,
                                              const RestoreTestRunner& restore_test) {
  RestoreTestRequest request;
  request.repository = QUORATE_TRY(ReadStart(files, partition, start));
  // A later base, or a merged segment across this one, would let the restore go round it.
  request.segments = {start};
  std::ranges::copy_if(timeline, std::back_inserter(request.segments),
                       [&start](const SegmentName& name) {
                         return name.kind == SegmentName::Kind::kChanges &&
                                (!start.is_base() || name.range.after >= start.range.last);
                       });
  RestoreTestReport report = QUORATE_TRY(restore_test(request));
  // A writer leaves out the digest until it has caught up.
  if (report.compared < start.range.last) {
    return Damaged(FolderOf(partition) + start.ToString(), "its timeline is unfinished");
  }
  for (const SegmentName& name : request.segments) {
    report.packs_read.insert(FolderOf(partition) + name.ToString());
  }
  return std::move(report.packs_read);
}

}  // namespace quorate::archive
