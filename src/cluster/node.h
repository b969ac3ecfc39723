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
#include "cluster/node_env.h"
#include "cluster/storage.h"
#include "objects/object_store.h"
#include "peer/links.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

// Makes the links to other nodes. Sets `self.peer_address` if it is chosen only now.
using MakeLinks =
    std::function<Result<std::unique_ptr<peer::Links>>(peer::Identity& self, peer::Handlers)>;

struct NodeOptions {
  std::string data_directory;
  // Null: the node stands alone for ever.
  MakeLinks links{};
  std::string peer_address{};  // HOST:PORT at which other nodes reach this one.
  // Where the node is, as its operator names it. Replicas of a group are in different zones if they can.
  std::string zone{};
  // Other nodes. A new data directory becomes part of their cluster, and a member asks them for nodes that it misses.
  std::vector<std::string> join{};
  // Joining waits for other nodes until this says otherwise.
  std::function<bool()> cancelled = [] { return false; };
  // The survivors of the cluster have decided to go on in a new one: the node is to be stopped, recovered
  // (recovery_file.h) and opened again. Any thread; must not block.
  std::function<void()> on_recovery = [] {};
  // The directory must be copied: the node is to be stopped, and opened again with `copies_directory`. The same threads.
  std::function<void()> on_old_directory = [] {};
  bool copies_directory = false;
  // This node was started from an old copy of its disk: the process is to end, and to start again with the same
  // options. Returns only if it cannot. Any thread.
  std::function<void()> on_old_copy = [] {};
  // The node must not go on: the process is to end at once, without an orderly stop. Any thread.
  std::function<void(const Error&)> on_fatal = [](const Error&) {};
  // The newest one that the node understands. Lower: it behaves like an earlier release.
  std::uint32_t version = peer::Versions().max;
  // The cluster version rises by itself so long after the last node was upgraded.
  std::chrono::microseconds may_go_back_for = std::chrono::days(3);
  LogMode log_mode = LogMode::kRaft;
  bool accept_damaged_wal = false;  // kv::RocksDbOptions
  git::ObjectStoreOptions objects{};
  txn::TransactionManagerOptions transactions{};
  // Objects that no reference has needed for so long are removed.
  std::chrono::microseconds prune_grace = std::chrono::days(10);
  // With less room on one of its file systems, the node refuses pushes.
  std::uint64_t free_bytes_min = 64 << 20;
  std::uint64_t free_files_min = 10'000;

  // Other nodes get the replicas of a node that is away, or has a full disk, for so long.
  std::chrono::milliseconds replace_after = std::chrono::minutes(10);
  // Of all copies of partitions to this node together. 0: no limit.
  std::uint64_t copy_bytes_per_second = 0;

  // Partitions open at once. Beyond, the one that was unused for longest is closed; if all are in
  // use, FindRepository() of a closed one is refused with kResourceExhausted.
  std::size_t open_partitions_max = 4096;
  // So many repositories are opened or deleted at once, each on a thread of the storage pool: at
  // most half of them, so that the others go on applying.
  int openings_max = 1;
  std::chrono::nanoseconds idle_close_after = std::chrono::minutes(5);

  // Objects applied are made durable, so that logs can be truncated, after that time or that many
  // bytes of log.
  std::chrono::nanoseconds sync_interval = std::chrono::seconds(5);
  std::size_t sync_bytes = 64 << 20;
};

// An open repository. Held while it is used: its partition is not closed under the holder's feet,
// but when the repository is deleted or the node stops; then its calls fail with errors. Let go of
// before the pools and the other things of NodeEnv end.
class Repository {
 public:
  virtual ~Repository() = default;
  virtual const std::string& name() const = 0;
  virtual PartitionId partition() const = 0;
  virtual RepositoryId id() const = 0;
  virtual git::ObjectFormat format() const = 0;
  virtual txn::TransactionManager& transactions() = 0;
  virtual git::ObjectStore& objects() = 0;
  // Blocks; reads directories.
  virtual Result<StorageDescription> DescribeStorage() = 0;
  // Joins packs. Blocks, for minutes with a large repository.
  //   kUnavailable         retry later: the objects of an earlier opening are not synced yet
  //   kResourceExhausted   the disk has no room for a second copy
  //   kCancelled           `options.cancelled` or closing() was requested
  virtual Result<git::UpkeepReport> KeepUp(UpkeepOptions options) = 0;
  // Partition::PruneObjects(). REQUIRES: Node::RequireVersion(kVersionOfRemovals).
  virtual Result<PruneReport> Prune(PruneOptions options) = 0;
  // Removes the bytes of all objects that entries up to this one have removed, from packs, log and store. Blocks, until
  // no `git` process can read them any more.
  virtual Status EraseRemoved(Lsn entry) = 0;
  // Requested when the repository is deleted or the node stops. Then its files may disappear.
  virtual std::stop_token closing() const = 0;
};

struct CreateRepositoryOptions {
  std::string name;  // "group/project", without ".git".
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  std::string default_branch = "refs/heads/main";
  // See Node::ReleaseUnchanged().
  bool removed_if_unchanged = false;
  // The nodes that get a replica, this one among them; none: the cluster chooses.
  std::vector<NodeId> members{};
};

// What a fork takes over, and who makes it.
struct ForkOptions {
  std::string from;
  std::string to;
  std::string actor;
  // Stages the references of the fork, which has the objects of `origin` by then. An error ends
  // the fork and leaves nothing.
  std::function<Status(const txn::Snapshot& origin, const std::shared_ptr<Repository>& fork,
                       txn::Transaction& transaction)>
      stage_refs;
};

struct PurgeReport {
  PruneReport removed;
  std::vector<NodeId> missed;  // Nodes that may still have the bytes.
};

struct CheckOptions {
  std::stop_token cancelled{};
  std::function<void(std::string_view)> on_step = [](std::string_view) {};
};

struct CheckedReplica {
  NodeId node;
  git::FsckReport found{};
  std::string not_checked{};  // Why.
  bool replaced = false;      // By a copy, in which no damage was found.
};

struct CheckReport {
  std::vector<CheckedReplica> replicas{};  // That of this node first.
  bool replace_here = false;               // The caller should call Node::ReplaceReplica().
};

struct RepositoryDescription {
  std::string name;
  PartitionId partition;
  git::ObjectFormat format;
};

// A repository whose group this node leads, and the newest entry that it has applied.
struct LedRepository {
  std::string name;
  PartitionId partition;
  Lsn applied;
};

// A partition that is being copied to a node.
struct TransferDescription {
  PartitionId partition;
  NodeId from;
  std::uint64_t bytes_done = 0;
  std::uint64_t bytes = 0;
};

struct ReplicaDescription {
  NodeId node;
  bool votes = false;
  // How many entries it lacks; nothing if the group has no leader that can be asked.
  std::optional<std::uint64_t> behind{};
  std::optional<TransferDescription> copy{};  // Its node is copying the state.
};

// One replica goes to another node.
struct MoveDescription {
  NodeId from;
  NodeId to;
};

struct PartitionDescription {
  PartitionId id;
  NodeId leader{};  // 0 if unknown.
  std::vector<NodeId> voters{};
  std::vector<NodeId> learners{};
  Lsn applied{};
  std::vector<std::string> repositories{};
  bool fenced = false;

  // Only with DescribeCluster():
  std::vector<ReplicaDescription> replicas{};
  bool available = true;                  // A majority of the voters can be reached.
  std::size_t replicas_missing = 0;       // Voters that are not reachable, or not there yet.
  std::optional<MoveDescription> move{};  // That a person has ordered, until it ends.
};

// A fault that a node has mended by itself.
struct NodeEvent {
  std::int64_t time = 0;  // Microseconds since 1970.
  std::string what;       // A sentence without its subject, the node.
};

struct NodeDescription {
  NodeId id;
  std::string http_address;
  std::string peer_address;
  std::string zone{};
  bool alive = false;
  bool leaving = false;  // Its replicas move to other nodes.
  bool drained = false;  // The same, but it remains a member.
  // Why it does not lead groups now, such as "its disk is almost full".
  std::vector<std::string> problems{};

  // Only with DescribeCluster(), and only of nodes that answer:
  std::optional<std::uint64_t> spare_bytes{};  // That may be written before it refuses pushes.
  std::optional<bool> joins{};                 // It was started with --join.
  std::vector<PartitionId> fenced{};           // Its replicas that serve nothing.
  std::optional<std::vector<NodeId>> unreachable{};  // From there.
  std::vector<NodeEvent> events{};                   // Of the last day, the oldest first.
};

// What a node has to do for the cluster.
struct NodeLoad {
  std::size_t replicas = 0;  // Without that of the directory.
  std::uint64_t bytes = 0;   // Of their objects, about. Small replicas count as none.
  std::size_t leads = 0;     // Groups that have a leader now.
  // Its replicas leave it if it is drained. Otherwise too few others run.
  bool replicas_can_move = false;
};

// How far the archive is behind (archive/archiver.h).
struct ArchiveDescription {
  std::uint64_t seconds = 0;  // Since the oldest change that is not in it; 0 if all are.
  // What could not be archived at the last attempt, and why.
  std::vector<std::pair<std::string, std::string>> failing{};
};

// A node that keeps the cluster version from rising.
struct NodeBehind {
  NodeId node;
  std::string reason;  // A sentence without its subject, the node.
};

// The next rise of the cluster version (cluster_version.h).
struct RiseDescription {
  std::uint32_t to = 0;
  // When it happens by itself, in microseconds since 1970. Nothing while a node holds it back.
  std::optional<std::int64_t> time{};
  std::vector<NodeBehind> held_back_by{};
  std::vector<std::string> waiting{};  // The protections that begin with it.
};

struct FinalizeReport {
  std::uint32_t before = 0;
  std::uint32_t version = 0;
};

struct ClusterDescription {
  std::string id;                      // 16 bytes.
  std::vector<NodeDescription> nodes;  // In the order of ids, this one among them.
  std::vector<PartitionDescription> partitions;
  std::vector<TransferDescription> transfers;   // To this node.
  std::optional<ArchiveDescription> archive{};  // Nothing: there is none.
  std::vector<NodeId> without_archive{};        // Nodes that write none, although others do.
  std::uint32_t version = 1;                    // cluster_version.h
  std::optional<RiseDescription> rise{};        // Nothing: this release knows no newer version.
  std::vector<std::string> advice;              // What a person must do.
};

class Node {
 public:
  using FindDone = Callback<Result<std::shared_ptr<Repository>>>;

  // Opens or founds the data directory. Blocks; not on a thread of the pools. kAlreadyExists:
  // another process holds its LOCK. kCorruption, kInvalidArgument (an unknown VERSION) ... end the
  // process with that line.
  static Result<std::unique_ptr<Node>> Open(NodeOptions options, NodeEnv env);
  ~Node();

  NodeId id() const;

  // The rules are in git/repository_name.h. kInvalidArgument says which one is broken.
  static Status CheckRepositoryName(std::string_view name);

  // kInvalidArgument unless `branch` is a full name below refs/heads/ that clones can store.
  static Status CheckDefaultBranch(const std::string& branch);

  // kNotFound, kUnavailable (stopping), kCorruption (its replica is fenced), kResourceExhausted
  // (too many are open, or too many wait for this one).
  void FindRepository(std::string name, FindDone done);
  // The repository if it is open and serves, at once; else null, and FindRepository() knows more.
  std::shared_ptr<Repository> FindOpenRepository(const std::string& name);
  // The repository is usable when `done` gets it. kAlreadyExists (also while the old one is still
  // being deleted), kInvalidArgument, kResourceExhausted (disk almost full), as above.
  void CreateRepository(CreateRepositoryOptions options, FindDone done);
  // The caller is done with a repository, and changed nothing. One that was created with
  // `removed_if_unchanged`, that nothing has changed since, and that has no other user is removed;
  // then `done` runs after that. If it has other users it is removed when they are gone, unless one
  // of them changes it. Requests for its name that come meanwhile wait, and find none.
  void ReleaseUnchanged(std::shared_ptr<Repository> repository, Callback<Status> done);
  // Its name is free and its data gone when `done` runs. kNotFound. After another error it may be
  // half gone: then nobody finds it any more, and deleting it again, or a restart, finishes that.
  void DeleteRepository(std::string name, Callback<Status> done);

  // Makes a repository with the objects and references of another one. Costs no space, whatever its size. Fails like
  // CreateRepository() and FindRepository(). Blocks.
  Status Fork(const ForkOptions& options);
  // Repository::Prune() on behalf of a person: this node leads the group for it. Also says why the cluster's version does
  // not allow it (kUnavailable).
  Result<PruneReport> Prune(Repository& repository, const PruneOptions& options);
  std::chrono::microseconds prune_grace() const;
  // Removes objects at once, and their bytes from every node. Blocks, for minutes with a large repository.
  Result<PurgeReport> Purge(Repository& repository, const std::vector<git::ObjectId>& objects,
                            std::stop_token cancelled,
                            const std::function<void(std::string_view)>& on_step);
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
  // Those that are open and led here. Does not keep them open.
  std::vector<LedRepository> LedRepositories() const;
  // Those that were closed while this node led them, since the last call with this cursor. A cursor begins at 0.
  std::vector<std::string> ClosedSince(std::uint64_t& cursor) const;
  struct StoredRepository {
    PartitionId partition;
    RepositoryId id;
    txn::Snapshot snapshot;
  };
  // What this node has applied of a repository. Does not open it. kNotFound. Blocks.
  Result<StoredRepository> ReadStored(const std::string& name) const;
  // In the order of ids, the meta partition first. Blocks.
  Result<std::vector<PartitionDescription>> DescribePartitions() const;

  // The nodes of the cluster as this one knows them, in the order of ids; none if it stands alone.
  std::vector<NodeDescription> DescribeNodes() const;
  // kUnavailable: clients should use another node, because this one has had no contact with most others, or no answer
  // of its disk, for some seconds. Cheap.
  Status CheckContact() const;
  // The partitions and nodes, with what the other nodes report. Blocks for two seconds at most if
  // one of them does not answer.
  Result<ClusterDescription> DescribeCluster() const;
  // `describe` says how the archive of the repositories is that this node leads. Null: it has none. Safe from any
  // thread; calls under way end before it returns.
  void SetArchive(std::function<ArchiveDescription()> describe);
  // Clients reach this node at HOST:PORT, which other nodes report from now on.
  void Announce(std::string http_address);
  // This node's server shows a certificate with this fingerprint there (peer/certificates.h).
  void AnnounceCertificate(std::string fingerprint);
  // Makes the replica on `to` the leader of a partition. Ok: the leader has begun to hand over. Blocks.
  //   kNotFound          there is no such partition
  //   kInvalidArgument   the node has no voting replica of it
  Status TransferLeadership(PartitionId partition, NodeId to);
  // Removes a node from the cluster: at once if it cannot be reached, otherwise once other nodes have
  // its replicas. Its id is never used again. Blocks.
  //   kNotFound          there is no such node
  //   kInvalidArgument   no other node would be left
  //   kConflict          a group that has a member there has no majority; the message names it
  Status RemoveNode(NodeId node);
  // Leaderships and replicas leave a node that runs, and it remains a member. Replicas stay if fewer than
  // three other nodes run. Errors as above. Blocks.
  Status DrainNode(NodeId node);
  // It may have leaderships and replicas again. kConflict: it is not drained. Blocks.
  Status EndDrain(NodeId node);
  // Other nodes get the replicas of a node that cannot be reached, at once. It is a member without
  // replicas if it comes back. Errors as above, and kConflict: it runs, or no other node is free. Blocks.
  Status ReplaceNode(NodeId node);
  // Has one replica move from a node to another one that has none. Ok: it will begin within seconds. Errors as above,
  // and kConflict: it cannot move now; the message says why. Blocks.
  Status MoveReplica(PartitionId partition, NodeId from, NodeId to);
  // kNotFound: there is no such node. Asks all other nodes. Blocks.
  Result<NodeLoad> DescribeLoad(NodeId node) const;

  // For a cluster that has lost its majority for good: LiveRecovery::Ask() and Begin(). Block.
  Result<std::vector<std::string>> AskForRecovery();
  Result<std::string> BeginRecovery(std::vector<NodeId> survivors);

  // Before anything is written that nodes below this version cannot read: ClusterVersion::Require(). Blocks.
  Status RequireVersion(std::uint32_t version);
  // The cluster version as far as this node knows it. It never decreases. Reads memory only.
  std::uint32_t version_in_use() const;
  // Raises the cluster version to the newest one of this release, if it is lower. Blocks.
  //   kUnavailable   a node runs an earlier release or does not answer; the message names it
  Result<FinalizeReport> Finalize();

  // The meta partition: the directory, and who may use the server.
  txn::TransactionManager& meta();
  // Who may use the server.
  access::AccessTable& access();
  // Changes that on behalf of `by`.
  access::AccessChanges ChangeAccess(std::string by);
  // Returns once every node that can be reached knows what was changed before this call. Returns the
  // others. Blocks.
  std::vector<NodeId> ShareAccess();

  // A directory for rendered views; emptied when the node opens.
  std::string views_directory() const;

  // Not Ok while pushes must be refused: the disk is (almost) full. Cheap.
  Status CheckWritable() const;
  // The same for the nodes that must store a push to this repository.
  Status CheckWritable(Repository& repository) const;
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
  class Impl;
  explicit Node(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::cluster
