// LfsExpiry finds and deletes the copies of LFS files that no remaining segment needs, while writers may continue
// (lfs_copies.h). One thread at a time; calls block, and fail like ArchiveFiles.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/format/lfs_copies.h"
#include "base/digest.h"
#include "base/result.h"

namespace quorate::archive {

class LfsExpiry {
 public:
  // `expiring` has the paths of the segments and claims that the same run deletes. Fails with
  // kCorruption if neither a claim nor its segment can be read, because any copy may then be
  // needed.
  static Result<LfsExpiry> Plan(const ArchiveFiles& files, const std::set<std::string>& expiring);

  bool empty() const { return unneeded_.empty(); }
  // Returns the paths and sizes of the unneeded copies.
  std::vector<ListedFile> unneeded() const;

  // Deletes the unneeded copies, except those that a writer has claimed since Plan(). REQUIRES: the
  // expiring files are deleted.
  Status Run(ArchiveFiles& files, const std::function<std::int64_t()>& running_seconds,
             const std::function<void(const ListedFile&)>& on_deleted);

 private:
  void Spare(const ArchiveFiles& files, const std::set<Sha256Digest>& ids);
  Status SpareClaimed(const ArchiveFiles& files, const std::set<std::string>& expiring,
                      bool trusts_segments);
  Status SpareNamed(const ArchiveFiles& files, const std::set<std::string>& expiring);

  // The candidates for deletion, by stem.
  std::multimap<std::string, LfsCopy> unneeded_;
  // The stems of the files that are needed.
  std::set<std::string> spared_;
  std::set<std::string> claims_read_;
  // The errors of damaged claims by path. An entry goes once the claim's segment has been read
  // instead.
  std::map<std::string, Error> damaged_claims_;
};

}  // namespace quorate::archive
