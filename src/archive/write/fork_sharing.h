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

// When an object was last purged from the repository or from its origin, in seconds since 1970; 0: never.
Result<std::int64_t> FindLastPurgeAround(const cluster::Metadata& metadata,
                                         const cluster::StoredRepository& stored,
                                         const std::vector<SharedPack>& needs);

// Whether a purge has made a base of the fork's origin due. The fork can share more once that is written.
Result<bool> IsBaseOfOriginDue(const ArchiveFiles& files, const cluster::Metadata& metadata,
                               const cluster::RepositoryManager& repositories,
                               const cluster::StoredRepository& fork, std::chrono::seconds keep);

class ForkSharing {
 public:
  // All references outlive it.
  struct Deps {
    const ArchiveFiles& files;
    const cluster::Metadata& metadata;
    cluster::RepositoryManager& repositories;
    cluster::Repository& repository;
    const cluster::StoredRepository& stored;  // Of `repository`.
    std::int64_t now_unix_micros;
    std::stop_token cancelled;
  };
  explicit ForkSharing(Deps deps) : deps_(std::move(deps)) {}

  // As in Segment. Both are empty for a repository that is no fork. The fork may lack some of `shared`.
  struct Shares {
    std::vector<SharedPack> needs{};
    std::vector<git::ObjectId> shared{};
  };
  Result<Shares> ForFirstSegment();
  Result<Shares> ForBase();

 private:
  using Ids = std::vector<git::ObjectId>;
  using Purges = std::map<git::ObjectId, std::int64_t>;  // With seconds since 1970.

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
