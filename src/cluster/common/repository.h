// An open repository, and the options and reports of what a node does with one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/repository_identity.h"
#include "cluster/common/storage.h"
#include "objects/object_store.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

class ReplicaHolds;

// An open repository. Held while it is used: its partition is not closed under the holder's feet,
// but when the repository is deleted or the node stops; then its calls fail with errors. Let go of
// before the pools and the other things of NodeEnv end.
class Repository {
 public:
  virtual ~Repository() = default;
  // Follows renames. The reference keeps its value, and is valid as long as this object.
  virtual const std::string& name() const = 0;
  virtual PartitionId partition() const = 0;
  virtual RepositoryId id() const = 0;
  virtual git::ObjectFormat format() const = 0;
  virtual txn::TransactionManager& transactions() = 0;
  virtual objects::ObjectStore& objects() = 0;
  // Blocks; reads directories.
  virtual Result<StorageDescription> DescribeStorage() = 0;
  // Joins packs. Blocks, for minutes with a large repository.
  //   kUnavailable         retry later: the objects of an earlier opening are not synced yet
  //   kResourceExhausted   the disk has no space for a second copy
  //   kCancelled           `options.cancelled` or closing() was requested
  virtual Result<objects::RepackReport> Repack(RepackOptions options) = 0;
  // Partition::PruneObjects().
  virtual Result<PruneReport> Prune(PruneOptions options) = 0;
  // Removes the bytes of all objects that entries up to this one have removed, from packs, log and store. Blocks, until
  // no `git` process can read them any more.
  virtual Status EraseRemoved(Lsn entry, Erasure erasure) = 0;
  // Replaces an LFS file that is missing or damaged here with that of a relative on this node, or of another replica.
  // Blocks. kCorruption: none that answers has it intact. kResourceExhausted: the disk has no space for it.
  virtual Status RepairLfsFile(const Sha256Digest& id) = 0;
  // After an upload has brought a lost LFS file back to this replica: the others hash their copies and repair them. Ok
  // once a majority has the file intact, and then it no longer counts as lost. Blocks. kUnavailable: upload it again.
  virtual Status SpreadLfsFile(const Sha256Digest& id) = 0;
  // Requested when the repository is deleted or the node stops. Then its files may disappear.
  virtual std::stop_token closing() const = 0;
  // A handle alone does not keep the replica from moving to another node. HoldReplica() does.
  virtual ReplicaHolds& holds() = 0;
};

struct CreateRepositoryOptions {
  std::string name;  // "group/project", without ".git".
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  std::string default_branch = "refs/heads/main";
  // See RepositoryManager::ReleaseUnchanged().
  bool removed_if_unchanged = false;
  bool reuses_name = false;     // It may be a former name of another repository, which loses it.
  bool takes_settings = false;  // The name may be reserved (access/reserved_names.h).
  // kPermissionDenied if another repository has or had the name in other letter case.
  bool refuses_other_case = false;
  // The nodes that get a replica, this one among them; none: the cluster chooses.
  std::vector<NodeId> members{};
  // Of a fork, or kMetaPartition for RepositoryManager::CreateHidden(). Its creator finishes it, or gives it up (CatalogRecord::origin).
  PartitionId origin{};
  Lsn origin_at{};  // RepositoryIdentity::forked_at
};

// What a fork takes over, and who makes it.
struct ForkOptions {
  std::string from;
  std::optional<PartitionId> meant{};  // kConflict if `from` leads to another repository by now.
  std::string to;
  std::string actor;
  // Stages the references of the fork, which has the objects of `origin` by then. An error ends
  // the fork and leaves nothing. After a change of the leader it is called again, with a new transaction.
  std::function<Status(const txn::Snapshot& origin, const std::shared_ptr<Repository>& fork,
                       txn::Transaction& transaction)>
      stage_refs;
  // Removes the objects that these references do not need, before any client finds the fork. kResourceExhausted: they
  // are too many for one entry.
  bool removes_inherited_objects = false;
  // No later step adds references that need objects of the origin. So a fork without references loses them all at once.
  bool is_complete = false;
  // As in CreateRepositoryOptions.
  bool reuses_name = false;
  bool takes_settings = false;
  std::stop_token cancelled{};
};

struct PurgeReport {
  PruneReport removed;
  std::vector<NodeId> missed;  // Nodes that may still have the bytes.
};

struct CheckOptions {
  std::stop_token cancelled{};
  std::function<void(std::string_view)> on_step = [](std::string_view) {};
  bool lists_lost_lfs_files = false;  // That takes another walk through the history.
};

struct CheckedReplica {
  NodeId node;
  objects::FsckReport found{};
  std::string not_checked{};  // Why.
  bool replaced = false;      // By a copy, in which no damage was found.
};

// A pointer that a reference reaches, and whose LFS file the repository does not have.
struct LostLfsFile {
  Sha256Digest id;
  std::string path;
};

struct CheckReport {
  std::vector<CheckedReplica> replicas{};  // That of this node first.
  bool replace_here = false;               // The caller should call ReplicaChecks::GiveUp().
  std::uint64_t lfs_files = 0;             // That each replica has hashed.
  std::uint64_t lfs_files_lost = 0;
  std::vector<LostLfsFile> first_lost{};
};

struct RepositoryDescription {
  std::string name;
  PartitionId partition;
  git::ObjectFormat format;
  RepositoryIdentity identity{};
};

// A repository whose group this node leads, and the newest entry that it has applied.
struct LedRepository {
  std::string name;
  PartitionId partition;
  Lsn applied;
};

using FindDone = Callback<Result<std::shared_ptr<Repository>>>;

// What a deletion does if the repository's group has no majority.
enum class WithoutMajority : std::uint8_t {
  kRefuse,
  kDelete,  // Replicas that are cut off may continue accepting pushes, which are lost.
};

struct StoredRepository {
  std::string name{};
  PartitionId partition;
  RepositoryId id;
  txn::Snapshot snapshot;
  RepositoryIdentity identity{};
  bool has_unapplied = false;  // Its log has later entries, which may be committed.
};

// Which of the repositories that were closed a caller wants to hear of.
enum class Closings : std::uint8_t { kLedHere, kAll };

// A key that the creation of a repository writes into its partition: the time of the newest
// webhook or script that existed then, in microseconds and big-endian. It orders the two without comparing clocks.
inline constexpr std::string_view kAfterHooksKey = "created/after-hooks";

}  // namespace quorate::cluster
