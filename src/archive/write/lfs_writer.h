// LfsWriter gives the archive the LFS files that a segment adds, before that segment is written (lfs_copies.h).
//
// It writes only the files that the archive lacks, so a second attempt continues where the first one ended. One thread at a
// time; calls block.
#pragma once

#include <set>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/format/bucket_access.h"
#include "archive/format/lfs_copies.h"
#include "archive/format/segment.h"
#include "base/digest.h"
#include "base/result.h"
#include "cluster/common/repository.h"

namespace quorate::archive {

class LfsWriter {
 public:
  // All references must outlive this object.
  struct Deps {
    ArchiveFiles& files;
    cluster::Repository& repository;
    std::stop_token cancelled;
    // If false, an existing copy counts as intact without being read.
    bool hashes_copies = false;
    ReadFromBucket read_from_bucket{};
  };
  explicit LfsWriter(Deps deps) : deps_(std::move(deps)) {}

  // Writes the claim under `claim_name`, and then the files. Records in `segment` the claim and the
  // files that were removed before they were archived. Fails with kCorruption if the repository has
  // a file whose bytes no replica has.
  Status Write(Segment& segment, const SegmentName& claim_name) const;

 private:
  Status WriteMissing(const std::set<Sha256Digest>& ids, Segment& segment) const;
  Result<bool> HasUsable(const std::vector<LfsCopy>& copies,
                         const std::set<std::string>& marked) const;
  Result<bool> Store(const Sha256Digest& id, const LfsCopy& copy) const;
  Status Send(const Sha256Digest& id, const LfsCopy& copy) const;
  Result<txn::LfsFile> FindRecord(const Sha256Digest& id) const;
  Result<bool> IsRecorded(const Sha256Digest& id) const;

  const Deps deps_;
};

}  // namespace quorate::archive
