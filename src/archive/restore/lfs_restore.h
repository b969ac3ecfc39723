// LfsRestore passes the LFS files and locks of archived changes to a Replay, with the bytes of the files.
//
// A file that was purged, or whose bytes the archive lacks, does not end the restore. The key restore/lost/ID stands in
// for it, so that a restore which is continued still reports it. One thread at a time; calls block.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "archive/contents/contents.h"
#include "archive/format/archive_files.h"
#include "archive/format/lfs_copies.h"
#include "archive/format/segment.h"
#include "archive/restore/replay.h"
#include "archive/restore/restore.h"
#include "base/result.h"
#include "cluster/common/repository.h"
#include "objects/pack_installer.h"
#include "txn/changes.h"
#include "txn/lfs_records.h"

namespace quorate::archive {

// Returns whether the file was purged. A file that was uploaded again after its purge does not
// count.
bool IsPurgedLfsFile(const ArchivedRepository& archived, const txn::LfsFile& file);

class LfsRestore {
 public:
  // All references must outlive this object.
  struct Deps {
    const ArchiveFiles& files;
    const ArchivedRepository& archived;
    cluster::Repository& repository;
    const RestoreOptions& options;
    Replay& replay;
    // Receives the warnings, and the paths of the copies that were read.
    Restored& restored;
  };
  explicit LfsRestore(const Deps& deps) : deps_(deps) {}

  // Call it before Replay::Add() of the same change. A base replaces all files and locks.
  Status Add(const Segment& segment, bool is_base, const txn::CommittedChange& change);
  // Reports the omitted files after the last change. Fails with kCorruption if the state has a file
  // whose copies are missing or damaged.
  Status Report() const;

 private:
  using Bytes = std::unique_ptr<objects::QuarantinedPack>;
  // A file has either bytes for the replicas, or a copy in the bucket.
  struct Fetched {
    Bytes bytes{};
    BucketCopy copy{};
  };

  Status RemoveOthers(const txn::CommittedChange& base);
  Status Remove(const txn::CommittedChange& change, const std::string& key);
  Status Move(const Segment& segment, const txn::CommittedChange& change,
              const txn::CommittedChange::LfsMove& move);
  Result<Fetched> Fetch(const txn::LfsFile& file);
  Result<Bytes> LinkFromOrigin(const txn::LfsFile& file) const;
  Result<Fetched> Receive(const txn::LfsFile& file, const LfsCopy& copy);
  Result<Bytes> ReceiveOnDisk(const txn::LfsFile& file, const LfsCopy& copy);

  const Deps deps_;
  std::vector<std::shared_ptr<const void>>
      holds_;  // For the copies whose entries may be uncommitted.
};

}  // namespace quorate::archive
