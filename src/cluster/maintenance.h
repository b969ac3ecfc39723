// Maintenance prunes, purges and repacks a repository on request. Safe from any thread.
#pragma once

#include <chrono>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/common/repository.h"
#include "cluster/membership.h"
#include "cluster/metadata.h"

namespace quorate::cluster {

class ArchiveLink;
class ObjectTasks;

class Maintenance {
 public:
  // All outlive it.
  struct Deps {
    const Metadata& metadata;
    const Membership& membership;
    const ArchiveLink& archive;
    ObjectTasks& object_tasks;
    OtherNodes* others;  // Null for a node that stands alone.
    std::chrono::microseconds prune_grace;
    std::function<Status(PartitionId)> ask_for_lead;
  };

  explicit Maintenance(Deps deps) : deps_(std::move(deps)) {}

  std::chrono::microseconds prune_grace() const { return deps_.prune_grace; }
  // Repository::Prune() on behalf of a person: this node leads the group for it. Also says why the cluster's version does
  // not allow it (kUnavailable).
  Result<PruneReport> Prune(Repository& repository, PruneOptions options);
  // Repository::Repack(). With `options.unshares` all replicas do it, and those that fail are added to `missed`.
  Result<objects::RepackReport> Repack(Repository& repository, const RepackOptions& options,
                                       std::vector<NodeId>& missed);
  // Removes objects at once, and their bytes from every node. Blocks, for minutes with a large repository. An id
  // of 32 bytes also names an LFS file, whatever the object format is.
  Result<PurgeReport> Purge(Repository& repository, const std::vector<git::ObjectId>& objects,
                            std::stop_token cancelled,
                            const std::function<void(std::string_view)>& on_step,
                            Erasure erasure = Erasure::kAllPacks);
  // Told when bytes were removed from this node: copies elsewhere must go as well. Null: nobody is told.
  void OnErased(std::function<void()> forget);
  // Takes the leadership of the repository's group, and commits a transaction that no other node may stage. Blocks.
  Status CommitAsLeader(Repository& repository, const std::string& actor,
                        const std::function<Status(txn::Transaction&)>& stage);

 private:
  Status TakeLead(Repository& repository);

  const Deps deps_;
};

}  // namespace quorate::cluster
