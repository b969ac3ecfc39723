// RepositoryManager finds, creates, forks, deletes and lists the repositories of the cluster through this node. The first
// request for a repository opens its partition. docs/internals/cluster.md has the steps of a creation and a deletion.
//
// Safe from any thread. Callbacks run on the core pool, on no particular strand, and must not block.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/callback.h"
#include "cluster/common/repository.h"
#include "cluster/maintenance.h"

namespace quorate::cluster {

class DiskGuard;
class LiveRecovery;
class Partition;
class Quotas;
class Repositories;
class Scrubber;
class TaskGroup;
class UnfinishedNames;

// Fails with kInvalidArgument unless `branch` is a full name below refs/heads/ that clones can
// store.
Status CheckDefaultBranch(const std::string& branch);

class RepositoryManager {
 public:
  // All dependencies outlive the RepositoryManager.
  struct Deps {
    const Metadata& metadata;
    const Membership& membership;
    const DiskGuard& disks;
    const LiveRecovery& recovery;
    Maintenance& maintenance;
    const Partition& meta;
    Catalog& catalog;
    Repositories& repositories;
    UnfinishedNames& unfinished;
    ObjectTasks& object_tasks;
    Quotas& quotas;
    const Scrubber& scrubber;
    TaskGroup& lookups;  // Node::Stop() waits for these lookups.
    OtherNodes* others;  // The pointer is null for a node that stands alone.
  };

  explicit RepositoryManager(const Deps& deps) : deps_(deps) {}

  // Finds a repository and opens it. A former name works too, as in all calls that take the name of
  // an existing repository, except for Delete().
  //   kNotFound           there is no such repository
  //   kUnavailable        the node is stopping
  //   kCorruption         the replica is fenced
  //   kResourceExhausted  too many repositories are open, or too many callers wait for this one
  void Find(const std::string& name, FindDone done);
  // Returns the repository at once if it is open and serves. Otherwise returns null, and the caller
  // should use Find().
  std::shared_ptr<Repository> FindOpen(const std::string& name);
  // Creates a repository, which is usable when `done` gets it. Fails like Find(), like
  // Membership::CheckDisksServe(), and with these codes:
  //   kAlreadyExists      the name is in use, is a former name, or its repository is still being
  //                       deleted
  //   kInvalidArgument    the options are invalid
  //   kResourceExhausted  the disk is almost full
  void Create(CreateRepositoryOptions options, FindDone done);
  // Releases a repository that the caller has not changed. The repository is removed if it was
  // created with `removed_if_unchanged`, is still unchanged, and has no other user. In that case
  // `done` runs after the removal. If it has other users, it is removed when they are gone, unless
  // one of them changes it. Requests for its name that arrive during the removal wait, and then
  // find no repository.
  void ReleaseUnchanged(std::shared_ptr<Repository> repository, Callback<Status> done);
  // Deletes a repository. Its name is free and its data is gone when `done` runs.
  //   kNotFound     there is no such repository
  //   kUnavailable  its group has no majority
  //   kConflict     `meant` is given, and no longer has this name
  //
  // After an error other than kNotFound, the repository may be partly deleted. Lookups then no
  // longer find it, and another Delete() or a restart finishes the deletion.
  void Delete(std::string name, Callback<Status> done,
              WithoutMajority without_majority = WithoutMajority::kRefuse,
              std::optional<PartitionId> meant = std::nullopt);

  // Makes a repository with the objects and references of another one. Costs no space, whatever its size. Fails like
  // Create() and Find(). Blocks.
  Status Fork(const ForkOptions& options);
  // Creates a repository that only the caller can use, until it calls FinishHidden(). If this node is lost before that,
  // the repository is removed. Fails like Create(). Blocks.
  Result<std::shared_ptr<Repository>> CreateHidden(CreateRepositoryOptions options);
  // Lets clients find the repository, or removes it and returns the error in `filled`. Blocks.
  Status FinishHidden(std::shared_ptr<Repository> repository, const Status& filled);
  // Replaces a repository that has at most LFS files with one of another object format. Returns the repository that has
  // the name afterwards, which another caller may have made. kInvalidArgument: a user has chosen the format, or has
  // changed anything else. Also fails like Create(). No failure or crash loses a file. Blocks.
  Result<std::shared_ptr<Repository>> ChangeFormat(Repository& repository, git::ObjectFormat format,
                                                   const std::string& actor);
  // Frees a name that an unfinished fork, a hidden repository or a deletion occupies. Blocks.
  Status RemoveUnfinished(const std::string& name);

  // Lists the repositories in the order of their names, without those that are being created or
  // deleted.
  Result<std::vector<RepositoryDescription>> List() const;
  // Returns the next `count` repositories of List() in the order of their partitions, or fewer at
  // the end.
  std::vector<RepositoryDescription> ListAfter(PartitionId after, std::size_t count,
                                               std::string_view name_prefix = "") const;
  // Lists the open repositories that this node leads. Does not keep them open.
  std::vector<LedRepository> ListLed() const;
  // Lists all open repositories, with the newest entry that each has applied.
  std::map<PartitionId, Lsn> ListOpen() const;
  // Lists the open repositories that may be in no node's ListLed(), because their leader is
  // changing.
  std::vector<PartitionId> ListElecting() const;
  // Returns at least the repositories that were closed since the last call with this cursor. A cursor begins at 0.
  std::vector<PartitionId> ClosedSince(std::uint64_t& cursor,
                                       Closings which = Closings::kLedHere) const;
  // Reads the state that this node has applied of a repository, without opening it. Fails with
  // kNotFound if there is none. Blocks.
  Result<StoredRepository> ReadStored(const std::string& name) const;
  Result<StoredRepository> ReadStored(PartitionId partition) const;

  // Fails while pushes must be refused: a disk is almost full, or the cluster is being recovered.
  // The check is cheap.
  Status CheckWritable() const;
  // Works like CheckWritable(), but also fails if too few voters of the repository have space.
  Status CheckWritable(Repository& repository) const;
  // Checks a write that only deletes `references` references, and so may use a part of the disk's
  // reserve.
  Status CheckMayDelete(std::size_t references) const;
  // Returns the number of bytes that may be written before pushes are refused. Blocks.
  std::uint64_t SpareBytes() const;

 private:
  void LookFor(const std::string& name, Callback<Status> then);
  void FindKnown(const std::string& name, const Status& current, FindDone done);
  Status MakeFork(const ForkOptions& options);
  Status RevealOrRemove(std::shared_ptr<Repository> repository, const Status& filled);

  const Deps deps_;
};

}  // namespace quorate::cluster
