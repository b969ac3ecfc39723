// ForkSharing chooses the packs of other repositories on which the first segment or a base of a fork builds.
//
// A pack does not expire while a fork needs it. So a fork shares a pack only if that certainly lacks the objects that were
// purged from the pack's repository, from the fork, or from a fork between them. There are two proofs:
//
//   by time      the pack's repository had purged the object before it wrote the pack
//   by closure   a replica on this node lacks the object, and has all that the pack's segment names
//
// After a purge it may open the replicas of origins. One thread at a time. Calls block, and fail like ArchiveFiles.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <stop_token>
#include <utility>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/format/segment.h"
#include "base/result.h"
#include "cluster/metadata.h"
#include "cluster/repository_manager.h"

namespace quorate::archive {

// Returns when an object was last purged from the repository or its origin, in seconds since 1970,
// or 0 if none was.
Result<std::int64_t> FindLastPurgeAround(const cluster::Metadata& metadata,
                                         const cluster::StoredRepository& stored,
                                         const std::vector<SharedPack>& needs);

// Returns whether a purge has made a base of the fork's origin due. The fork can share more once
// that base is written.
Result<bool> IsBaseOfOriginDue(const ArchiveFiles& files, const cluster::Metadata& metadata,
                               const cluster::RepositoryManager& repositories,
                               const cluster::StoredRepository& fork, std::chrono::seconds keep);

class ForkSharing {
 public:
  // All references must outlive this object.
  struct Deps {
    const ArchiveFiles& files;
    const cluster::Metadata& metadata;
    cluster::RepositoryManager& repositories;
    cluster::Repository& repository;
    // The stored state of `repository`.
    const cluster::StoredRepository& stored;
    std::int64_t now_unix_micros;
    std::stop_token cancelled;
  };
  explicit ForkSharing(Deps deps) : deps_(std::move(deps)) {}

  // The values for the members of Segment with the same names. Both are empty for a repository that
  // is not a fork. The fork may lack some objects of `shared`.
  struct Shares {
    std::vector<SharedPack> needs{};
    std::vector<git::ObjectId> shared{};
  };
  Result<Shares> ForFirstSegment();
  Result<Shares> ForBase();

 private:
  using Ids = std::vector<git::ObjectId>;
  // Maps each purged object to the time of its purge, in seconds since 1970.
  using Purges = std::map<git::ObjectId, std::int64_t>;

  Result<Shares> FindInOrigin();
  Result<Ids> FindCommon(const Ids& tips);
  Result<bool> AreFit(const std::vector<SharedPack>& packs, const Shares& known) const;
  Result<bool> PrecedesPurgeOfOrigin(const std::vector<SharedPack>& packs) const;

  Result<bool> LackPurged(const std::vector<SharedPack>& packs);
  Result<bool> LacksPurged(const SharedPack& pack, const std::set<PartitionId>& forks);
  Result<bool> LacksByClosure(const SharedPack& pack, const SegmentName& name, const Ids& purged);
  Result<Purges> ReadPurges(PartitionId partition) const;
  Result<bool> IsCertainlyLater(std::int64_t written, std::int64_t purged) const;
  objects::ObjectStore* OpenObjects(PartitionId partition);

  PartitionId origin() const { return deps_.stored.identity.forked_from; }

  const Deps deps_;
  std::map<PartitionId, std::shared_ptr<cluster::Repository>> opened_;
};

}  // namespace quorate::archive
