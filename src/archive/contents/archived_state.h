// ArchivedState: what an archive has of one partition, as far as a writer must know it. Calls block.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "archive/contents/writer_conflict.h"
#include "archive/format/repository_files.h"
#include "archive/format/segment.h"
#include "base/digest.h"
#include "base/result.h"
#include "cluster/common/repository.h"
#include "objects/lru_map.h"

namespace quorate::archive {

// The change that an entry made, without what it moved. Nothing: it made none.
Result<std::optional<txn::CommittedChange>> FindStamp(const cluster::StoredRepository& stored,
                                                      Lsn lsn);

// Identifies a change, and with it all changes before it. The id alone does not: after a rollback, a client may repeat its
// transaction at the same entry with another result.
struct ChangeMark {
  Lsn lsn{};
  std::string transaction_id{};
  std::int64_t unix_micros = 0;

  static ChangeMark Of(const txn::CommittedChange& change) {
    return {.lsn = change.lsn,
            .transaction_id = change.transaction_id,
            .unix_micros = change.time_unix_micros};
  }
  Result<bool> IsIn(const cluster::StoredRepository& stored) const;
  friend bool operator==(const ChangeMark&, const ChangeMark&) = default;
};

// The end of a segment, on which the next one builds.
struct Tip {
  SegmentName name{};
  Predecessor link{};
  Segment head{};                // Without its changes.
  std::string transaction_id{};  // Of its last change, like the next member.
  std::int64_t unix_micros = 0;
  // The archive has all that references named at its end. Otherwise only the next two members are certain.
  bool is_complete = true;
  bool has_pack = false;
  std::vector<git::ObjectId> values{};
  std::optional<git::ObjectId> default_branch{};  // Only the writer of the segment knows it.

  static Tip Of(const SegmentName& name, StoredSegment stored);
  // Whether its timeline has caught up without a change that is older than the timeline. A recovery has brought that back.
  Result<bool> OmitsChangeOf(const cluster::StoredRepository& stored) const;
  Lsn lsn() const { return name.range.last; }
  ChangeMark mark() const {
    return {.lsn = lsn(), .transaction_id = transaction_id, .unix_micros = unix_micros};
  }
};

struct KnownTip {
  Tip tip;
  std::set<Sha256Digest> lfs_files;  // That the segment names.
  std::int64_t read_at = 0;
};
// Of large segments, by their paths, which contain their digests. A repository has a new term whenever it wakes, and
// would download the same segments each time.
using KnownTips = objects::LruMap<std::string, KnownTip>;
struct TipMemory {
  KnownTips* known = nullptr;  // Gets what is read.
  std::int64_t now = 0;        // In seconds.
  // What was read more recently is not read again, so new damage goes unnoticed. Nothing may be written on such a state.
  std::chrono::seconds trusted_for{0};
};

class ArchivedState {
 public:
  // Lists the folder, and reads the newest segment and those of the time of `contest`.
  static Result<ArchivedState> Read(const ArchiveFiles& files, PartitionId partition,
                                    const std::optional<WriterConflict>& writer_conflict,
                                    TipMemory memory = {});

  // Also looks for the LFS files of the chain, which takes a listing for each. Returns whether one is missing. Then the
  // timeline no longer fits.
  Result<bool> LookForLfsFiles(const ArchiveFiles& files, PartitionId partition,
                               KnownTips* known = nullptr);

  // Whether the newest timeline is the beginning of this history. False also for a replica that is only behind, so the
  // answer counts if the snapshot has all that was committed when Read() returned.
  Result<bool> Fits(const cluster::StoredRepository& stored) const;
  // Whether the newest timeline is of this repository, and a second writer may have written all of it.
  bool HasConflictInAll(const cluster::StoredRepository& stored) const;
  // The next segment begins a new timeline, with the first change.
  void BeginTimeline();
  void Add(Tip tip);

  // A segment was taken from the memory instead of being read.
  bool is_remembered() const { return is_remembered_; }
  std::uint32_t timeline() const { return timeline_; }
  const std::optional<WriterConflict>& writer_conflict() const { return writer_conflict_; }
  // The last segment that a restore can reach; nothing: there is none.
  const std::optional<Tip>& tip() const { return tip_; }
  Lsn archived() const { return tip_ ? tip_->lsn() : Lsn{}; }

  // The packs of other repositories on which a restore builds.
  const std::vector<SharedPack>& needs() const { return needs_; }

  bool IsLong() const;
  // A base lets older files expire. It is due when they have changes that are older than `keep`, or a purged object.
  // Times are in seconds since 1970. For one in the future, the age of the base stands in.
  bool HasAged(std::chrono::seconds keep, std::int64_t now) const;
  bool HasPurged(std::chrono::seconds keep, std::int64_t last_purge, std::int64_t now) const;

 private:
  // The latest of `based_` that is not in the future; 0: there is none.
  std::int64_t BasedBefore(std::int64_t now) const;

  std::uint32_t timeline_ = 1;
  std::optional<Tip> newest_;  // Differs from tip_ if a segment is missing.
  std::optional<Tip> tip_;
  std::vector<SharedPack> needs_;
  std::optional<WriterConflict> writer_conflict_;
  std::vector<ChangeMark>
      in_conflict_;  // The ends of the segments that another server may have written.
  bool is_damaged_ = false;
  bool is_remembered_ = false;
  bool has_conflict_in_all_ = false;
  bool begins_too_late_ =
      false;  // A restore to an earlier moment may get a second writer's changes.
  std::size_t chain_length_ = 0;
  // Seconds since 1970 at which files were written: the bases of the newest entry that has any, or else the oldest file, and the first one after them.
  std::set<std::int64_t> based_;
  bool has_base_ = false;
  std::optional<std::int64_t> changed_;
};

}  // namespace quorate::archive
