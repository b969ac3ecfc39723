// RepositoryWriter writes the segments of one repository, as of one snapshot.
//
// Packs and LFS files are written before their segment, so a writer that dies leaves at most files that nothing reads. Two
// writers at once may write the same changes twice, which readers do not mind. One thread at a time; calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "archive/contents/archived_state.h"
#include "archive/format/archive_files.h"
#include "archive/format/bucket_access.h"
#include "archive/format/segment.h"
#include "base/result.h"
#include "cluster/metadata.h"
#include "cluster/repository_manager.h"

namespace quorate::archive {

class RepositoryWriter {
 public:
  // All references must outlive this object.
  struct Deps {
    ArchiveFiles& files;
    const cluster::Metadata& metadata;
    cluster::RepositoryManager& repositories;
    cluster::Repository& repository;
    // The stored state of `repository`.
    const cluster::StoredRepository& stored;
    // The current time. It must not be later than the snapshot.
    std::int64_t now_unix_micros;
    std::stop_token cancelled;
    // True if the base of a fork may refer to files of its origin.
    bool shares = true;
    // If true, existing LFS copies are hashed, and damaged ones are written again.
    bool hashes_lfs_copies = false;
    std::size_t segment_changes_max = 10'000;
    ReadFromBucket read_from_bucket{};
  };
  explicit RepositoryWriter(Deps deps);

  // Returns whether this is a fork whose first segment would be small if its origin were archived
  // first.
  Result<bool> WaitsForOrigin(const ArchivedState& archived_state) const;
  // Writes the next changes. Returns whether the snapshot has no later ones. REQUIRES:
  // `archived_state` fits the snapshot, and the snapshot has unarchived changes.
  Result<bool> Append(ArchivedState& archived_state) const;

  // REQUIRES for the next two methods: `tip` ends with the last change of the snapshot.

  // Merges the last segments into a new one, if the chain is long.
  Status MergeSegments(const Tip& tip) const;
  // Writes the present state, which needs no earlier file of this repository.
  Status WriteBase(const Tip& tip) const;

 private:
  struct Draft {
    // The segment, still without its pack.
    Segment segment{};
    // True if the snapshot has no later change.
    bool all = false;
  };

  Segment NewSegment(std::uint32_t timeline, const Tip* before) const;
  Result<Draft> ReadDraft(Segment segment, std::size_t changes_max) const;
  Status ShareWithOrigin(Segment& segment, SegmentName::Kind kind) const;
  Result<std::vector<git::ObjectId>> FindArchived(const Draft& draft, const Tip* before) const;
  Result<std::optional<git::ObjectId>> FindArchivedValue(const std::string& name,
                                                         const Draft& draft,
                                                         const Tip* before) const;
  Result<Tip> Write(Draft draft, SegmentName::Kind kind, const Tip* before) const;
  SegmentName NameBeside(SegmentName name, SegmentName::Kind kind) const;
  Status WritePack(Segment& segment, SegmentName name,
                   const std::vector<git::ObjectId>& archived) const;

  const Deps deps_;
  const PartitionId partition_;
};

}  // namespace quorate::archive
