// Node: one `quorate serve` process: its data directory, its partitions, and the map from
// repository names to partitions.
//
// The meta partition (1) stores this map as keys. It is a partition like the others, with its own
// log. The first request for a repository opens its partition.
//
//   create   1. meta: name -> {partition, creating}
//            2. bootstrap of the group
//            3. the repository inside its partition
//   delete   1. meta: name -> deleting
//            2. the partition's data is destroyed
//            3. meta: the name is removed
//
// After a crash between two steps the next Open() finishes the operation.
//
// Safe from any thread. Callbacks run on the core pool, on no particular strand, and must not
// block. Blocking work happens on the storage pool.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "access/access_changes.h"
#include "access/access_table.h"
#include "base/callback.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/archive_link.h"
#include "cluster/common/descriptions.h"
#include "cluster/common/no_local_replica.h"
#include "cluster/common/node_env.h"
#include "cluster/common/node_options.h"
#include "cluster/common/repository.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

class ClusterAdmin;
class KeyWatches;
class Quotas;
class RunningTime;

class Node {
 public:
  // Opens or bootstraps the data directory. Blocks; not on a thread of the pools. kAlreadyExists:
  // another process holds its LOCK. kCorruption, kInvalidArgument (an unknown VERSION) ... end the
  // process with that line.
  static Result<std::unique_ptr<Node>> Open(NodeOptions options, NodeEnv env);
  ~Node();

  NodeId id() const;
  bool is_read_replica() const;
  std::string cluster_id() const;  // 16 bytes. A recovery makes a new one.

  // The time of day, for every job that dates or schedules.
  const env::WallClock& wall_clock() const;
  // The counter by which data ages.
  RunningTime& running_time();

  // The rules are in git/repository_name.h. kInvalidArgument says which one is broken.
  static Status CheckRepositoryName(std::string_view name);

  // kInvalidArgument unless `branch` is a full name below refs/heads/ that clones can store.
  static Status CheckDefaultBranch(const std::string& branch);

  // Also by a former name, like all calls that take the name of an existing repository, except for DeleteRepository().
  // kNotFound, kUnavailable (stopping), kCorruption (its replica is fenced), kResourceExhausted
  // (too many are open, or too many wait for this one).
  void FindRepository(std::string name, FindDone done);
  // The repository if it is open and serves, at once; else null, and FindRepository() knows more.
  std::shared_ptr<Repository> FindOpenRepository(const std::string& name);
  // Refers to the node that leads the repository's group, and to no other. Null: this node leads, knows no leader, or
  // reaches it only on a detour.
  std::unique_ptr<const NoLocalReplica> FindOtherLeader(Repository& repository);
  // The node through which this one reaches `node`: that node itself, unless their link is cut. 0: none.
  NodeId NextHop(NodeId node) const;
  // Gives `reason` a NoLocalReplica that refers to other nodes: to those with a replica of `name`, or without a name to
  // those that can create a repository. Returns it unchanged if this node reaches no other.
  Error ReferElsewhere(Error reason, const std::string& name = {});
  // Fails with such a detail on a read replica. Creations, forks, pruning and purges need a node that can lead.
  Status CheckMayLead(const std::string& name = {});
  // Fails with such a detail if another node should serve a request because of this node's disks: one hangs, or the
  // request `creates` a repository and one is full. A creation also needs CheckMayLead(). Cheap.
  Status CheckDisksServe(bool creates, const std::string& name = {});
  // Fails with such a detail if another node should create the next repository, because this one has more than its share.
  // This node can still create it. `name` may be unknown yet. Cheap.
  Status CheckWithinShare(const std::string& name = {});
  // Like cluster::RedeemTicket(), for a referral without a name and for a signed ticket.
  std::optional<ReferredClient> RedeemTicket(std::string_view ticket);
  // The repository is usable when `done` gets it. kAlreadyExists (also for a former name, and while the old one is still
  // being deleted), kInvalidArgument, kResourceExhausted (disk almost full), as above, and like CheckDisksServe().
  void CreateRepository(CreateRepositoryOptions options, FindDone done);
  // The caller is done with a repository, and changed nothing. One that was created with
  // `removed_if_unchanged`, that nothing has changed since, and that has no other user is removed;
  // then `done` runs after that. If it has other users it is removed when they are gone, unless one
  // of them changes it. Requests for its name that come meanwhile wait, and find none.
  void ReleaseUnchanged(std::shared_ptr<Repository> repository, Callback<Status> done);
  // Its name is free and its data gone when `done` runs. kNotFound. After another error it may be
  // half gone: then nobody finds it any more, and deleting it again, or a restart, finishes that.
  // kUnavailable: its group has no majority. kConflict: `meant` is given, and no longer has this name.
  void DeleteRepository(std::string name, Callback<Status> done,
                        WithoutMajority without_majority = WithoutMajority::kRefuse,
                        std::optional<PartitionId> meant = std::nullopt);

  // Makes a repository with the objects and references of another one. Costs no space, whatever its size. Fails like
  // CreateRepository() and FindRepository(). Blocks.
  Status Fork(const ForkOptions& options);
  // Creates a repository that only the caller can use, until it calls FinishHidden(). If this node is lost before that,
  // the repository is removed. Fails like CreateRepository(). Blocks.
  Result<std::shared_ptr<Repository>> CreateHidden(CreateRepositoryOptions options);
  // Lets clients find the repository, or removes it and returns the error in `filled`. Blocks.
  Status FinishHidden(std::shared_ptr<Repository> repository, const Status& filled);
  // Replaces a repository that has at most LFS files with one of another object format. Returns the repository that has
  // the name afterwards, which another caller may have made. kInvalidArgument: a user has chosen the format, or has
  // changed anything else. Also fails like CreateRepository(). No failure or crash loses a file. Blocks.
  Result<std::shared_ptr<Repository>> ChangeFormat(Repository& repository, git::ObjectFormat format,
                                                   const std::string& actor);
  // Frees a name that an unfinished fork, a hidden repository or a deletion occupies. Blocks.
  Status RemoveUnfinished(const std::string& name);
  // Repository::Prune() on behalf of a person: this node leads the group for it. Also says why the cluster's version does
  // not allow it (kUnavailable).
  Result<PruneReport> Prune(Repository& repository, const PruneOptions& options);
  std::chrono::microseconds prune_grace() const;
  // Repository::Repack(). With `options.unshares` all replicas do it, and those that fail are added to `missed`.
  Result<objects::RepackReport> Repack(Repository& repository, const RepackOptions& options,
                                       std::vector<NodeId>& missed);
  // Removes objects at once, and their bytes from every node. Blocks, for minutes with a large repository. An id
  // of 32 bytes also names an LFS file, whatever the object format is.
  Result<PurgeReport> Purge(Repository& repository, const std::vector<git::ObjectId>& objects,
                            std::stop_token cancelled,
                            const std::function<void(std::string_view)>& on_step,
                            Erasure erasure = Erasure::kAllPacks);
  // Checks the objects on all nodes, and has damaged replicas on other nodes replaced. Blocks, for hours with a very large
  // repository.
  Result<CheckReport> Check(Repository& repository, const CheckOptions& options);
  // The replica of this node is damaged, and another one is whole: stops serving it, until it is a copy of that one. The
  // caller lets go of `repository`.
  void ReplaceReplica(Repository& repository);
  // Told when bytes were removed from this node: copies elsewhere must go as well. Null: nobody is told.
  void OnErased(std::function<void()> forget);

  // In the order of names. What is being created or deleted is not among them.
  Result<std::vector<RepositoryDescription>> ListRepositories() const;
  // The next `count` of them in the order of partitions, or fewer at the end.
  std::vector<RepositoryDescription> ListRepositoriesAfter(PartitionId after,
                                                           std::size_t count) const;
  // Whether this node knows a repository of that name. Reads memory only.
  bool KnowsRepository(const std::string& name) const;
  // The present name. Nothing: the repository was deleted. Reads memory only.
  std::optional<std::string> FindName(PartitionId partition) const;
  // Those that are open and led here. Does not keep them open.
  std::vector<LedRepository> LedRepositories() const;
  // All that are open, with the newest entry that each has applied.
  std::map<PartitionId, Lsn> ListOpen() const;
  // The open repositories that may be in no node's LedRepositories(), because their leader is changing.
  std::vector<PartitionId> ListElecting() const;
  // Returns at least the repositories that were closed since the last call with this cursor. A cursor begins at 0.
  std::vector<PartitionId> ClosedSince(std::uint64_t& cursor,
                                       Closings which = Closings::kLedHere) const;
  // The repository from which one was forked, if that still exists. Reads memory only.
  std::optional<std::string> FindOrigin(const std::string& fork) const;
  // Its origins, its forks and their relatives, also deleted origins. Reads memory only.
  std::vector<PartitionId> ListFamily(PartitionId partition) const;
  // What this node has applied of a repository. Does not open it. kNotFound. Blocks.
  Result<StoredRepository> ReadStored(const std::string& name) const;
  Result<StoredRepository> ReadStored(PartitionId partition) const;
  // In the order of ids, the meta partition first. Blocks.
  Result<std::vector<PartitionDescription>> DescribePartitions() const;
  // Asks no other node, and leaves out the faults that others report of themselves. The summary has the partitions with
  // a replica here, and counts sleeping ones by their members. Blocks.
  ClusterDescription SummarizeLocally() const;
  // Like ClusterAdmin::DescribeCluster(), but beyond the first `listed` partitions with the same condition, those that
  // are alike share a description.
  Result<ClusterDescription> SummarizeCluster(std::size_t listed) const;
  // At most `count` partitions of ClusterAdmin::DescribeCluster(). REQUIRES: count > 0.
  Result<PartitionPage> DescribePartitionsAfter(PartitionId after, std::size_t count) const;

  // The nodes of the cluster as this one knows them, in the order of ids; none if it stands alone.
  std::vector<NodeDescription> DescribeNodes() const;
  // The voters that each repository should have, and as many of them as the cluster has nodes for. These read memory only.
  std::size_t replicas() const;
  std::size_t CountReplicasKept() const;
  // kUnavailable: clients should use another node, because this one has had no contact with most others, or no answer
  // of its disk, for some seconds. Cheap.
  Status CheckContact() const;
  // Whether a load balancer should send clients here. It also fails if they would be refused for another reason.
  Status CheckReady() const;
  // kUnavailable, with what it waits for, until the node has caught up once since its start (readiness/arrival.h).
  Status CheckCaughtUp() const;
  enum class Membership : std::uint8_t { kStays, kLeaves, kRemoved };
  Membership FindMembership() const;
  // For how long this node has lacked a majority of the group, if it may still serve reads. Reads memory only.
  std::optional<std::chrono::seconds> FindStaleAge(const txn::TransactionManager& group) const;
  // This node writes an archive, or with empty hooks does not any more. Safe from any thread.
  void SetArchive(ArchiveHooks hooks);
  // Returns once the archive has all that the repository had committed before the call, or at once if this node writes
  // no archive. Otherwise it fails after some seconds, with the reason. Blocks.
  Status AwaitArchived(const std::string& name);
  // Clients reach this node at HOST:PORT, which other nodes report from now on.
  void Announce(std::string http_address);
  // This node's server shows a certificate with this fingerprint there (peer/tls_context.h).
  void AnnounceCertificate(std::string fingerprint);

  // The commands of administrators (cluster_admin.h).
  ClusterAdmin admin();

  // The cluster version as far as this node knows it. It never decreases. Reads memory only.
  std::uint32_t version_in_use() const;

  // The meta partition: the catalog, and who may use the server.
  txn::TransactionManager& meta();
  // Reports changes of its keys (meta/key_watch.h).
  KeyWatches& key_watches();
  // Who may use the server.
  access::AccessTable& access();
  // Changes that on behalf of `by`.
  access::AccessChanges ChangeAccess(std::string by);
  // Returns once every node that can be reached knows what was changed before this call. Returns the
  // others. Blocks.
  std::vector<NodeId> ShareAccess();
  // The limits and the usage of repositories (housekeeping/quotas.h).
  Quotas& quotas();

  // A directory for rendered views; emptied when the node opens.
  std::string views_directory() const;

  // Not Ok while pushes must be refused: the disk is (almost) full. Cheap.
  Status CheckWritable() const;
  // The same for the nodes that must store a push to this repository.
  Status CheckWritable(Repository& repository) const;
  // The same for a write that only deletes so many references. That may use a part of the disk's reserve.
  Status CheckMayDelete(std::size_t references) const;
  // The bytes that may be written before pushes are refused. Blocks.
  std::uint64_t SpareBytes() const;

  // Before Stop(), and not instead: whoever waits for a repository to open, or to have applied what
  // is committed, is answered with kUnavailable, and no transaction begins any more. A full disk,
  // or a group without a majority, would let them wait for ever. Any thread.
  void GiveUp();

  // Lets transactions under way end, closes everything; every callback has been called or posted
  // when it returns. Waits a second for users of repositories to let go of them; the store stays
  // open as long as one does not. Blocks; not on a thread of the pools. Once, before the
  // destructor; what is called later is refused with kUnavailable.
  void Stop();

 private:
  friend class ClusterAdmin;
  class Impl;
  explicit Node(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::cluster
