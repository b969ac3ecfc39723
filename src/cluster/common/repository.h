// This header declares an open repository, and the options and reports of the operations on it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "access/events.h"
#include "base/digest.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/repository_identity.h"
#include "cluster/common/storage.h"
#include "objects/object_store.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

class ReplicaHolds;

// Repository is a handle to an open repository. While a caller holds it, the partition is closed
// only if the repository is deleted or the node stops. Its calls then fail with errors. Release
// every handle before the pools and the other members of NodeEnv are destroyed.
class Repository {
 public:
  virtual ~Repository() = default;
  // Returns the current name, which follows renames. The returned reference keeps its value, and is
  // valid as long as this object.
  virtual const std::string& name() const = 0;
  virtual PartitionId partition() const = 0;
  virtual RepositoryId id() const = 0;
  virtual git::ObjectFormat format() const = 0;
  virtual txn::TransactionManager& transactions() = 0;
  virtual objects::ObjectStore& objects() = 0;
  // Describes the repository's files. It reads directories, and so blocks.
  virtual Result<StorageDescription> DescribeStorage() = 0;
  // Repacks the repository. Blocks, for minutes with a large repository.
  //   kUnavailable         retry later: the objects of an earlier opening are not synced yet
  //   kResourceExhausted   the disk has no space for a second copy
  //   kCancelled           `options.cancelled` or closing() was requested
  virtual Result<objects::RepackReport> Repack(RepackOptions options) = 0;
  // Runs Partition::PruneObjects().
  virtual Result<PruneReport> Prune(PruneOptions options) = 0;
  // Removes the bytes of all objects that entries up to `entry` have removed, from packs, log and
  // store. Blocks, until no `git` process can read them any more.
  virtual Status EraseRemoved(Lsn entry, Erasure erasure) = 0;
  // Replaces an LFS file that is missing or damaged here with the copy of a relative on this node,
  // or of another replica. Blocks.
  //   kCorruption         no replica that answers has the file intact
  //   kResourceExhausted  the disk has no space for the file
  //   kUnavailable        `cancelled` or closing() was requested
  virtual Status RepairLfsFile(const Sha256Digest& id, const std::stop_token& cancelled) = 0;
  // Has the other replicas hash their copies of an LFS file and repair them. Call it after an
  // upload has brought a lost file back to this replica. Returns Ok once a majority has the file
  // intact, and the file then no longer counts as lost. After kUnavailable, the client should
  // upload it again. Blocks.
  virtual Status SpreadLfsFile(const Sha256Digest& id) = 0;
  // Returns a token whose stop is requested when the repository is deleted or the node stops. The
  // repository's files may disappear from then on.
  virtual std::stop_token closing() const = 0;
  // A handle alone does not keep the replica from moving to another node. HoldReplica() does.
  virtual ReplicaHolds& holds() = 0;
};

struct CreateRepositoryOptions {
  std::string name;  // The name has the form "group/project", without ".git".
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  std::string default_branch = "refs/heads/main";
  // See RepositoryManager::ReleaseUnchanged().
  bool removed_if_unchanged = false;
  // If true, the name may be a former name of another repository, which then loses it.
  bool reuses_name = false;
  // If true, the name may be a reserved one (access/reserved_names.h).
  bool takes_settings = false;
  // If true, the creation fails with kPermissionDenied if another repository has or had the name in
  // other letter case.
  bool refuses_other_case = false;
  // The nodes that get a replica, including this one. If the list is empty, the cluster chooses
  // them.
  std::vector<NodeId> members{};
  // The origin of a fork, or kMetaPartition for RepositoryManager::CreateHidden(). The creator of
  // such a repository must finish it or give it up (CatalogRecord::origin).
  PartitionId origin{};
  Lsn origin_at{};  // See RepositoryIdentity::forked_at.
  // For the event. `source` is the origin of a fork, or the archived name of a restored repository.
  access::Author author{};
  std::string source{};
  bool is_restored = false;
  // A time of 0 stands for now. Without a value, the time stays unknown.
  std::optional<RepositoryCreation> creation = RepositoryCreation();
};

// ForkOptions describes what a fork takes over from its origin, and which user makes it.
struct ForkOptions {
  std::string from;
  // If this is set, the fork fails with kConflict if `from` names another partition by now.
  std::optional<PartitionId> meant{};
  std::string to;
  std::string actor;
  // Stages the references of the fork, which has the objects of `origin` by then. An error ends
  // the fork and leaves nothing. After a change of the leader it is called again, with a new transaction.
  std::function<Status(const txn::Snapshot& origin, const std::shared_ptr<Repository>& fork,
                       txn::Transaction& transaction)>
      stage_refs;
  // If true, the objects that the staged references do not need are removed before any client finds
  // the fork. The fork fails with kResourceExhausted if they are too many for one entry.
  bool removes_inherited_objects = false;
  // True if no later step adds references that need objects of the origin. A fork without
  // references then loses all those objects at once.
  bool is_complete = false;
  // The next two members have the same meaning as in CreateRepositoryOptions.
  bool reuses_name = false;
  bool takes_settings = false;
  std::stop_token cancelled{};
  access::Author author{};      // For the event.
  std::string restored_from{};  // The archived name, if a restore goes on to fill the fork.
  std::optional<RepositoryCreation> creation = RepositoryCreation();
};

struct PurgeReport {
  PruneReport removed;
  std::vector<NodeId> missed;  // Nodes that may still have the bytes.
};

struct CheckOptions {
  std::stop_token cancelled{};
  std::function<void(std::string_view)> on_step = [](std::string_view) {};
  // Listing the lost LFS files takes another walk through the history.
  bool lists_lost_lfs_files = false;
};

struct CheckedReplica {
  NodeId node;
  objects::FsckReport found{};
  std::string not_checked{};  // The reason why the replica was not checked, if it was not.
  // True if the replica was replaced by a copy, in which no damage was found.
  bool replaced = false;
};

// LostLfsFile describes a pointer that a reference reaches, and whose LFS file the repository does
// not have.
struct LostLfsFile {
  Sha256Digest id;
  std::string path;
};

struct CheckReport {
  std::vector<CheckedReplica> replicas{};  // The replica of this node comes first.
  // True if this node's replica needs a new copy. The caller should call ReplicaChecks::GiveUp().
  bool replace_here = false;
  std::uint64_t lfs_files = 0;  // The number of LFS files that each replica has hashed.
  std::uint64_t lfs_files_lost = 0;
  std::vector<LostLfsFile> first_lost{};
};

struct RepositoryDescription {
  std::string name;
  PartitionId partition;
  git::ObjectFormat format;
  RepositoryIdentity identity{};
  std::int64_t created_unix = 0;  // 0: unknown.
};

// LedRepository names a repository whose group this node leads, and the newest entry that the node
// has applied.
struct LedRepository {
  std::string name;
  PartitionId partition;
  Lsn applied;
};

using FindDone = Callback<Result<std::shared_ptr<Repository>>>;

// WithoutMajority selects what a deletion does if the repository's group has no majority.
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
  bool has_unapplied = false;  // True if the log has later entries, which may be committed.
};

// Closings selects which of the closed repositories are reported to a caller.
enum class Closings : std::uint8_t { kLedHere, kAll };

// The creation of a repository writes this key into its partition. The value is the time of the
// newest webhook or script that existed then, in microseconds and big-endian. It shows which
// webhooks and scripts are older than the repository, without comparing clocks.
inline constexpr std::string_view kAfterHooksKey = "created/after-hooks";

}  // namespace quorate::cluster
