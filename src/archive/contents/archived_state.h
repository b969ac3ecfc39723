// ArchivedState holds what a writer must know about the archived files of one partition. Calls
// block.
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

// Returns the id, actor and time of the change that an entry made, without its updates. Returns
// nullopt if the entry made no change.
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
  // The segment's identity and needed packs, without its changes.
  Segment head{};
  // The transaction id and the time of the segment's last change.
  std::string transaction_id{};
  std::int64_t unix_micros = 0;
  // True if the archive has everything that references named at the end of the segment. Otherwise
  // only the segment's own pack and `values` are certain.
  bool is_complete = true;
  bool has_pack = false;
  std::vector<git::ObjectId> values{};
  // The archived value of the default branch. Only the writer of the segment knows it.
  std::optional<git::ObjectId> default_branch{};

  static Tip Of(const SegmentName& name, StoredSegment stored);
  // Returns whether the timeline has caught up but lacks a change of `stored` that is older than
  // the timeline. A recovery has then brought that change back.
  Result<bool> OmitsChangeOf(const cluster::StoredRepository& stored) const;
  Lsn lsn() const { return name.range.last; }
  ChangeMark mark() const {
    return {.lsn = lsn(), .transaction_id = transaction_id, .unix_micros = unix_micros};
  }
};

struct KnownTip {
  Tip tip;
  // The LFS files that the segment names.
  std::set<Sha256Digest> lfs_files;
  std::int64_t read_at = 0;  // The time is in seconds, like TipMemory::now.
};
// A cache of the tips of large segments, keyed by path, which contains the digest. A repository has
// a new term whenever it wakes, and would otherwise download the same segments each time.
using KnownTips = objects::LruMap<std::string, KnownTip>;
struct TipMemory {
  // The cache to consult and fill, or null.
  KnownTips* known = nullptr;
  // The current time in seconds.
  std::int64_t now = 0;
  // A segment that was read within this time is not read again, so new damage goes unnoticed. A
  // writer must not build on such a state.
  std::chrono::seconds trusted_for{0};
};

class ArchivedState {
 public:
  // Lists the folder, and reads the newest segment and the segments that were written during
  // `writer_conflict`.
  static Result<ArchivedState> Read(const ArchiveFiles& files, PartitionId partition,
                                    const std::optional<WriterConflict>& writer_conflict,
                                    TipMemory memory = {});

  // Looks for the LFS files of the chain, which can take a listing for each. Returns whether a file
  // is missing. Fits() then returns false.
  Result<bool> LookForLfsFiles(const ArchiveFiles& files, PartitionId partition,
                               KnownTips* known = nullptr);

  // Returns whether the newest timeline is a prefix of the history of `stored`. It also returns
  // false for a replica that merely lags. So the answer counts only if the snapshot has all that
  // was committed when Read() returned.
  Result<bool> Fits(const cluster::StoredRepository& stored) const;
  // Returns whether the newest timeline belongs to this repository, and a second writer may have
  // written all of it.
  bool HasConflictInAll(const cluster::StoredRepository& stored) const;
  // Makes the next segment begin a new timeline, from the repository's first change.
  void BeginTimeline();
  void Add(Tip tip);

  // Returns whether a segment was taken from the cache instead of being read.
  bool is_remembered() const { return is_remembered_; }
  std::uint32_t timeline() const { return timeline_; }
  const std::optional<WriterConflict>& writer_conflict() const { return writer_conflict_; }
  // Returns the last segment that a restore can reach, or nullopt if there is none.
  const std::optional<Tip>& tip() const { return tip_; }
  Lsn archived() const { return tip_ ? tip_->lsn() : Lsn{}; }

  // The packs of other repositories on which a restore builds.
  const std::vector<SharedPack>& needs() const { return needs_; }

  bool IsLong() const;
  // These two return whether a new base is due, which lets older files expire. It is due when those
  // files have changes older than `keep`, or a purged object. Times are in seconds since 1970. If a
  // time lies in the future, the age of the base is used instead.
  bool HasAged(std::chrono::seconds keep, std::int64_t now) const;
  bool HasPurged(std::chrono::seconds keep, std::int64_t last_purge, std::int64_t now) const;

 private:
  // Returns the latest time in `based_` that is not in the future, or 0 if there is none.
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
  // True if a restore to an earlier moment may get a second writer's changes.
  bool begins_too_late_ = false;
  std::size_t chain_length_ = 0;
  // `based_` has the write times of the newest bases, which share one entry, or else of the oldest
  // file. `changed_` is the write time of the first segment after them. Both are in seconds since
  // 1970.
  std::set<std::int64_t> based_;
  bool has_base_ = false;
  std::optional<std::int64_t> changed_;
};

}  // namespace quorate::archive
