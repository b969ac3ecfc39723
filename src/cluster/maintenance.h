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
  // All dependencies outlive the Maintenance.
  struct Deps {
    const Metadata& metadata;
    const Membership& membership;
    const ArchiveLink& archive;
    ObjectTasks& object_tasks;
    OtherNodes* others;  // The pointer is null for a node that stands alone.
    std::chrono::microseconds prune_grace;
    std::function<Status(PartitionId)> ask_for_lead;
  };

  explicit Maintenance(Deps deps) : deps_(std::move(deps)) {}

  std::chrono::microseconds prune_grace() const { return deps_.prune_grace; }
  // Runs Repository::Prune() for a user, and takes the leadership of the repository's group if
  // necessary. Fails with kUnavailable and the reason if the cluster version does not allow the
  // pruning.
  Result<PruneReport> Prune(Repository& repository, PruneOptions options);
  // Runs Repository::Repack(). With `options.unshares`, all replicas repack, and the nodes that
  // fail are added to `missed`.
  Result<objects::RepackReport> Repack(Repository& repository, const RepackOptions& options,
                                       std::vector<NodeId>& missed);
  // Removes objects at once, and their bytes from every node. Blocks, for minutes with a large repository. An id
  // of 32 bytes also names an LFS file, whatever the object format is.
  Result<PurgeReport> Purge(Repository& repository, const std::vector<git::ObjectId>& objects,
                            std::stop_token cancelled,
                            const std::function<void(std::string_view)>& on_step,
                            Erasure erasure = Erasure::kAllPacks,
                            std::vector<Sha256Digest> lost_lfs_files = {});
  // Registers `forget`, which is called when bytes were erased from this node, so that copies
  // elsewhere can be removed as well. A null function ends the notifications.
  void OnErased(std::function<void()> forget);
  // Takes the leadership of the repository's group, and commits a transaction that no other node may stage. Blocks.
  Status CommitAsLeader(Repository& repository, const std::string& actor,
                        const std::function<Status(txn::Transaction&)>& stage);

 private:
  Status TakeLead(Repository& repository);

  const Deps deps_;
};

}  // namespace quorate::cluster
