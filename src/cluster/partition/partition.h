// Partition is one open partition of this node: its two strands, its log, its transactions and its
// objects.
//
//   core strand      TransactionManager's sequencing, raft::Replica or log::LocalLog
//   storage strand   apply
//
// partition_group.cc implements its work as a member of a group on several nodes.
// partition_quiescence.cc lets an idle group stop its heartbeats.
//
// The users of a Partition share its ownership. The node calls Stop() once; later calls of other
// users return errors. The last user may release it on any thread. Its parts are destroyed on the
// storage pool, after the tasks that its users have posted.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/callback.h"
#include "base/digest.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "base/thread_annotations.h"
#include "cluster/common/finding.h"
#include "cluster/common/node_env.h"
#include "cluster/common/storage.h"
#include "cluster/partition/group_link.h"
#include "cluster/partition/partition_registry.h"
#include "consensus/conf_state.h"
#include "consensus/raw_node.h"
#include "env/wait.h"
#include "log/log_manager.h"
#include "objects/lfs_store.h"
#include "objects/object_store.h"
#include "peer/links.h"
#include "raft/replica.h"
#include "raft/transport.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

inline constexpr RepositoryId kFirstRepository{1};  // The only repository of a partition.
// A partition has this key while its repository is being restored. The repository then has objects
// that no reference needs yet.
inline constexpr std::string_view kRestoreKey = "restore/active";
// A partition has this key after its repository was deleted. No repository is created in it again.
inline constexpr std::string_view kRemovedKey = "removed";

struct Retention;
class Transfer;
struct TransferSource;
namespace internal {
struct TransferFile;
}  // namespace internal

struct PartitionOptions {
  PartitionId id;
  StorageId storage_id{};
  LogMode log_mode = LogMode::kRaft;
  // The folder of the partition's objects. It is empty for the meta partition, which has none.
  std::string root{};
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  objects::ObjectStoreOptions objects{};
  txn::TransactionManagerOptions transactions{};
  // Is called on the core strand with the size in bytes of each appended entry.
  std::function<void(std::size_t)> on_appended{};
  // Returns the bytes that housekeeping and copies may write. If it is null, there is no limit.
  std::function<std::uint64_t()> spare_bytes{};
  // Returns the bytes that the erasure of removed objects may write, as of the last call of
  // `spare_bytes`. If it is null, the limit of `spare_bytes` applies.
  std::function<std::uint64_t()> spare_bytes_in_need{};
  // Calls Quotas::LimitsOf(). If it is null, there are no limits.
  std::function<std::vector<txn::ByteLimit>(PartitionId)> byte_limits{};
  // Is asked when no spare bytes are left. Returns whether the group needs this replica, which may
  // then use the disk's reserve.
  std::function<bool(PartitionId)> may_use_reserve{};
  Lsn installed{};  // See TransactionManagerDeps::objects_installed.
  // The links to the nodes of other members, or null if the group never has other members.
  peer::Links* links = nullptr;
  // Calls RollbackDetector::durable(). It must be set if `links` is set.
  std::function<std::uint64_t()> durable{};
  // Is called when this replica lacks entries that `leader` has dropped, and so must copy the
  // leader's state. It runs on any thread and must not block.
  std::function<void(PartitionId id, ReplicaId leader)> on_behind{};
  OnFinding on_finding{};  // Receives findings about damage. It may be null.
  // Calls FindFamilyFolders(). It is not called after Stop() has ended.
  std::function<std::vector<std::string>()> list_relatives = [] {
    return std::vector<std::string>();
  };
  // Calls ListPacksLostByRelatives(). It is not called after Stop() has ended.
  std::function<std::set<std::string>()> list_packs_lost_by_relatives = [] {
    return std::set<std::string>();
  };
  // Calls HasAbsentRelative(). It is not called after Stop() has ended.
  std::function<bool()> has_absent_relative = [] { return false; };
  // The registry lists the partition while it runs. It may be null.
  PartitionRegistry* registry = nullptr;
  txn::KeyObserver on_keys{};  // See txn::TransactionManagerDeps::on_keys.
  // Once a stop is requested on this token, callers that wait for the partition to open, lead or
  // apply get kUnavailable, now and later, and no transaction begins. Stop() must still be called.
  std::stop_token give_up{};
};

class Partition final : public std::enable_shared_from_this<Partition>, private txn::UsageSource {
 public:
  using OpenDone = Callback<Result<std::shared_ptr<Partition>>>;

  // Writes and syncs the first records of a new group with these voters. `self` is the voter on
  // this node. Every member writes the same records. Has no effect if the records exist. Blocks.
  static Status Bootstrap(PartitionId id, ReplicaId self, const std::vector<ReplicaId>& voters,
                          log::LogStore& logs, env::Random& random);

  // Opens an existing partition. Blocks on reads; REQUIRES: on the storage pool or the main thread.
  // `done` runs on the storage pool, or at once if nothing could be opened. If this node is the only
  // voter, the partition then accepts transactions and has applied its log. Otherwise it follows, and
  // transactions and reads wait for a leader.
  //   kCorruption   the replica is fenced
  //   kNotFound     the partition does not exist
  static void Open(PartitionOptions options, const NodeEnv& env,
                   std::shared_ptr<const NodeStores> stores, OpenDone done);

  ~Partition() override;

  Partition(const Partition&) = delete;
  Partition& operator=(const Partition&) = delete;

  PartitionId id() const { return options_.id; }
  git::ObjectFormat format() const { return options_.format; }
  ReplicaId replica() const { return replica_; }

  // The transaction manager may be used from any thread.
  txn::TransactionManager& transactions() { return *transactions_; }
  const txn::TransactionManager& transactions() const { return *transactions_; }
  bool has_objects() const { return objects_ != nullptr; }
  objects::ObjectStore& objects() { return *objects_; }  // REQUIRES: has_objects().
  // Returns whether other nodes have replicas of the partition, or were voters of its group when it
  // was opened.
  bool has_others() const;
  // Returns whether this replica has applied the deletion of its repository.
  bool is_deleted() const { return deleted_; }
  // Records that this replica stops because a check has found it damaged and another replica
  // intact. Safe from any thread.
  void NoteFailedCheck() { failed_check_ = true; }
  bool has_failed_check() const { return failed_check_; }

  // Writes the partition's objects to files, and returns a log position. The objects of all entries
  // up to that position are durable once that entry is applied and a sync that began after this
  // call has ended. Safe from any thread. Blocks.
  Result<Lsn> FlushObjects();

  // Calls objects::ObjectStore::Repack() with the current references. Safe from any thread.
  // Concurrent calls run one after the other. Blocks, for minutes with a large repository.
  //   kUnavailable   the partition stops, or it was closed and opened again since the last sync
  //   kCancelled     `options.cancelled` was requested, or the partition stops
  Result<objects::RepackReport> RepackObjects(RepackOptions options);
  Result<objects::RepackNeed> NeedsRepack();
  // Returns whether the replica should stay open for Housekeeping: a repack runs, a job waits, or
  // Housekeeping has not seen the last request or removal yet. It also returns true while
  // ShareLfsFiles() has work.
  bool awaits_upkeep() const;
  void RequestUpkeep() { ++upkeep_requests_; }
  // Housekeeping passes each result of upkeep_requests() to AnswerUpkeepRequests().
  struct UpkeepRequests {
    int count = 0;
    bool is_new = false;
    Lsn drop{};  // See objects::ObjectStore::newest_drop().
  };
  UpkeepRequests upkeep_requests() const;
  void AnswerUpkeepRequests(const UpkeepRequests& seen, bool stays_awake);
  // Records that a repack has done all that is possible for now (kRepackTriedFile).
  void RecordRepackTried();
  // Removes unneeded objects and LFS files from every replica. The next repack of each replica
  // frees their bytes. Blocks, for minutes with a large repository.
  //   kNotLeader     another node has to do it
  //   kUnavailable   try again later
  //   kCorruption    this replica is damaged, or the second witness (removal_witness.h) has refused
  Result<PruneReport> PruneObjects(const PruneOptions& options);
  // Implements Repository::EraseRemoved().
  Status EraseRemoved(Lsn entry, Erasure erasure);
  // Returns a token on which a stop is requested when the partition stops.
  std::stop_token stopping() const { return end_repack_.get_token(); }
  // Reads the directories of the partition's objects. Safe from any thread.
  // REQUIRES: the partition has a root.
  Result<StorageDescription> DescribeStorage();

  // The functions below serve a group that has other members. They are safe from any thread, and do
  // not block unless their comments say so.

  // Delivers a message from another member. If its entries name packs that this replica lacks, the
  // message is dropped and the packs are fetched. The leader then sends the message again.
  void Step(raft::Message message);
  // Returns the time since the last message of another member, or 0 for a quiesced group, which
  // expects none. Safe from any thread.
  std::chrono::nanoseconds silent_for() const {
    return quiesced_ticks_ > 0 ? std::chrono::nanoseconds(0)
                               : env_.clock.Monotonic() - heard_at_.load();
  }
  // Returns the last LSN of a quiesced replica, which has applied that entry and has acknowledged no later one.
  std::optional<Lsn> quiesced_at() const {
    return quiesced_ticks_ > 0 ? std::optional(quiesced_at_.load()) : std::nullopt;
  }
  // Advances the group's timers. Must be called ten times a second, unless the node rests.
  void Tick();
  // Reports how many ticks a quiesced replica has missed. Such a replica gets this call
  // periodically instead of Tick(). Safe from any thread.
  void CountQuiescedTicks(int ticks);
  // Reports that the process on `node` has ended. If that node was the leader, the other members
  // need not wait for an election timeout.
  void ForgetLeader(NodeId node);
  // FindLeader() is called after the partition was opened, and makes sure that the group soon has a
  // leader. A group that has a leader keeps it. With kNow, this replica campaigns at once, because
  // the group may be asleep. kAsCreator does the same for a group that this node has just created.
  enum class Hurry { kAsCreator, kNow, kSoon };
  void FindLeader(Hurry hurry);
  // Returns whether the replica's next entries wait for packs that are being fetched. Safe from any
  // thread.
  bool fetches_for_log() const { return fetches_for_log_; }
  // Skips all ticks until each call is matched by ResumeTicks(), or until NoteLeaderSought() is
  // called. Safe from any thread.
  void SuspendTicks();
  void ResumeTicks() { --suspensions_; }
  bool is_suspended() const { return suspensions_ > 0 && !leader_sought_; }
  // Reports that `member` knows no leader, and can learn of this leader only by a heartbeat. Safe
  // from any thread.
  void NoteLeaderSought(ReplicaId member);
  // Handles the call kQuiesce (partition_quiescence.cc). `done` runs on any thread.
  void Quiesce(ReplicaId leader, Term term, Lsn last, Callback<Status> done);
  // Reports that `node` cannot be reached, or that its connection was lost. A quiesced replica that
  // relies on that node resumes its ticks.
  void NoteUnreachable(NodeId node);
  // TransferLeadership(), DescribeGroup(), TakeGroupSnapshot() and ChangeMembers() block, and must
  // not be called on the core pool.
  Status TransferLeadership(ReplicaId to);
  // Describes the group as its leader knows it.
  struct Group {
    bool leading = false;
    // True if this replica leads, or will lead once its no-op entry is committed.
    bool elected = false;
    bool settled = false;  // True if no change of members is under way.
    consensus::ConfState members;
    Lsn applied;
    Lsn committed;
    Lsn last;
    Term term;
    std::vector<consensus::PeerProgress> progress;  // The list is empty unless this replica leads.
  };
  Group DescribeGroup();
  // A snapshot of the state, with the group's members as of the same entry.
  struct GroupSnapshot {
    txn::Snapshot snapshot;
    consensus::ConfState members;
  };
  Result<GroupSnapshot> TakeGroupSnapshot();
  Status ChangeMembers(const consensus::ConfChange& change);

  // Fetches packs that are stored beside the log from `node`. Returns Ok when all of them are
  // durable on this node. Blocks.
  Status TakePacks(NodeId node, const std::vector<objects::NamedPack>& packs);
  // Fetches the packs like the overload above. `files` describes their files, as the order to copy
  // them has listed them.
  Status TakePacks(NodeId node, const std::vector<objects::NamedPack>& packs,
                   std::vector<internal::TransferFile> files);
  // Returns a transfer that is cancelled when the partition stops.
  // REQUIRES: the partition has links.
  Transfer NewTransfer(TransferSource source, std::stop_token cancelled = {}) const;
  // Copies the part of an LFS file that `node` has received so far. Does nothing if another thread copies it. Blocks.
  Status TakeArrivingLfsFile(NodeId node, const Sha256Digest& id);
  // Implements Repository::RepairLfsFile().
  Status RepairLfsFile(const Sha256Digest& id, const std::stop_token& cancelled);
  // Repairs an LFS file with the bytes that `read` gets from `node`. Returns kCorruption if those
  // bytes do not hash to `id`. Blocks.
  Status ReplaceLfsFile(const Sha256Digest& id, NodeId node, const objects::ReadLfsPiece& read,
                        const std::stop_token& cancelled = {});
  // Hashes the file, and repairs it unless it is intact. Blocks.
  Status EnsureLfsFile(const Sha256Digest& id, const std::stop_token& cancelled = {});
  // Implements Repository::SpreadLfsFile().
  Status SpreadLfsFile(const Sha256Digest& id);
  // Removes the bytes of LFS files that have no record. Must be called periodically. Blocks.
  Status SweepLfsFiles();
  // Calls objects::LfsStore::ShareWith() for the related repositories on this node. Must be called
  // periodically. Blocks, for minutes with large files.
  Status ShareLfsFiles();

  // Updates the partition's metrics. Safe from any thread.
  void UpdateMetrics();
  // Removes packs that other nodes have copied here for pushes that were then refused. Must be
  // called periodically. Blocks.
  void DropRefusedPacks();

  // Stops the partition, and lets running transactions end. Must be called once, on any thread.
  // `done` runs on the storage pool when no task of the partition is left.
  void Stop(Callback<> done);

 private:
  Partition(PartitionOptions options, const NodeEnv& env, std::shared_ptr<const NodeStores> stores);

  static void Retire(Partition* partition);
  static void Destroy(Partition* partition);

  Status OpenParts();
  Status OpenObjects();
  void Report(Finding finding, std::string_view reason = {}) const;
  Status AcceptLossOfUnneeded(const std::stop_token& cancelled);
  Result<bool> AskWitness(const Retention& retention, objects::Removal removal,
                          const std::function<Result<bool>()>& still_holds,
                          const std::stop_token& cancelled);
  Result<std::optional<Lsn>> CommitDrop(objects::DropPlan& plan, Lsn planned_at);
  // Returns the objects that the references point at, in order.
  Result<std::vector<git::ObjectId>> ListTips() const;
  std::vector<txn::ByteLimit> FindByteLimits() const override;
  Result<std::uint64_t> MeasureBytes(const txn::Snapshot& snapshot) override;
  bool HasUsageCounter() const;
  void CorrectUsage() QUORATE_REQUIRES(repack_mutex_);
  void EndRepacking();
  Status CommitMeasurement();
  std::unique_ptr<log::LogManager> MakeLog();
  std::unique_ptr<raft::Replica> MakeReplica();
  void OnKeys(Lsn lsn, const std::vector<txn::KeyUpdate>& updates);
  void WaitUntilOpen();
  void OpenIfGrown();
  // Has this replica campaign, in turn with the others, until one leads. Runs on the core strand.
  void TakeTurns();
  // Starts an election. A learner asks a voter to start it. Runs on the core strand.
  void Campaign();
  void BeginQuiescence(int ticks, Lsn last);
  bool TryToQuiesce();  // Runs on the core strand.
  void NoteTraffic(std::string_view message);
  void EndQuiescence();
  void ResumeCounting();
  bool PostToGroup(env::Task task);
  void CloseGroup();
  template <class T, class Ask>
  T AskGroup(Ask ask, T closed);
  void FetchForLog(ReplicaId leader, const std::vector<objects::NamedPack>& packs, env::Task step);
  Status TakeIntactPacks(NodeId first, const std::vector<objects::NamedPack>& packs);
  bool BeginFetch(const Sha256Digest& digest, const env::Cancelled& gives_up = {});
  void EndFetch(const Sha256Digest& digest);
  void PostWithObjects(Callback<const objects::ObjectStore*> task);
  Status CheckSpaceToCopy(const objects::NamedPack& pack) const;
  Result<std::string> ReadPiece(Transfer& transfer, const objects::NamedPack& pack,
                                objects::PackPart part, std::uint64_t offset);
  Result<PruneReport> PlanLfsPurge(const PruneOptions& options, const std::stop_token& cancelled);
  Result<PruneReport> DropObjects(const PruneOptions& options, const Retention& retention,
                                  const std::stop_token& cancelled,
                                  std::set<Sha256Digest>& released_lfs_files);
  void Opened(Status status);
  void RecordTime(const char* file);
  std::function<Status(const std::vector<objects::NamedPack>&)> DropStagedExcept();

  const PartitionOptions options_;
  const NodeEnv env_;
  // presence_ is destroyed after stores_, because a count of 0 means that the stores may be opened
  // again.
  const PartitionCount::Presence presence_;
  const std::shared_ptr<const NodeStores> stores_;
  ReplicaId replica_;
  bool alone_at_start_ = true;
  // True if a group that was opened with one voter has gained more. Used on the core strand.
  bool grown_ = false;
  std::atomic<bool> deleted_{false};
  std::atomic<bool> failed_check_{false};

  const std::unique_ptr<env::Strand> strand_;
  std::unique_ptr<env::Strand> storage_;
  std::unique_ptr<GroupLink> link_;  // The link is null if the group has no other members.
  // The transport is null if link_ is set, and with LogMode::kLocal.
  std::unique_ptr<raft::Transport> transport_;
  std::unique_ptr<objects::ObjectStore> objects_;
  std::unique_ptr<log::LogManager> log_;
  raft::Replica* raft_ = nullptr;  // Points to log_, or is null with LogMode::kLocal.
  std::shared_ptr<txn::TransactionManager> transactions_;
  std::optional<std::stop_callback<std::function<void()>>> give_up_;

  // An Opening exists while the caller of Open() waits. It keeps the partition alive until then.
  struct Opening {
    OpenDone done;
    std::shared_ptr<Partition> self;
  };

  // The members from here to idle_at_ are used on the core strand.
  // The ticks until this replica campaigns if there is no leader, or 0 if it will not campaign.
  int campaign_in_ = 0;
  int campaigns_left_ = 0;
  bool had_leader_ = false;  // True if the group had a leader at the last tick.
  int idle_ticks_ = 0;       // The consecutive ticks in which this replica was an idle leader.
  Lsn idle_at_;

  std::atomic<int> suspensions_{0};
  // True if NoteLeaderSought() was called since the first suspension began.
  std::atomic<bool> leader_sought_{false};

  std::atomic<int> quiesced_ticks_{0};  // The number of ticks to skip.
  std::atomic<Lsn> quiesced_at_{};
  // True if a commit has ended the quiescence without sending a Raft message.
  std::atomic<bool> woke_alone_{false};
  // True if something has ended the quiescence early since the last tick.
  std::atomic<bool> disturbed_{false};

  std::atomic<std::chrono::nanoseconds> heard_at_;

  ReplicaId leader_at_stop_;  // The leader at the time of Stop().

  Mutex group_mutex_;  // Guards the members below.
  bool group_closed_ QUORATE_GUARDED_BY(group_mutex_) = false;

  // True while a thread copies packs for entries that wait.
  std::atomic<bool> fetches_for_log_{false};
  // The time of the next fetch after no member had an intact pack.
  std::atomic<std::chrono::nanoseconds> fetches_again_at_{};
  // The last time that DropRefusedPacks() removed packs.
  std::chrono::nanoseconds packs_dropped_{0};

  Mutex fetching_mutex_;  // Guards the members below.
  ConditionVariable fetched_;
  // The packs that threads are copying from other nodes.
  std::set<Sha256Digest> fetching_ QUORATE_GUARDED_BY(fetching_mutex_);

  std::stop_source end_repack_;         // Cancels repacks, and also copies of packs.
  Mutex repack_mutex_;                  // Is held during a repack.
  std::atomic<int> purges_waiting_{0};  // The number of purges that wait for repack_mutex_.
  bool correction_failed_ QUORATE_GUARDED_BY(repack_mutex_) = false;
  std::atomic<bool> repacking_{false};  // True from the first step of a repack until its end.
  Mutex sweep_mutex_;                   // Held during SweepLfsFiles().
  Mutex share_mutex_;                   // Held during ShareLfsFiles().

  std::atomic<int> upkeep_requests_{0};
  std::atomic<int> upkeep_requests_seen_{0};
  std::atomic<Lsn> drop_seen_{};
  std::atomic<bool> stays_for_upkeep_{false};

  Mutex mutex_;  // Guards the members below.
  std::optional<Opening> opening_ QUORATE_GUARDED_BY(mutex_);
  // The gauge is null once the partition has stopped.
  env::Gauge* applied_gauge_ QUORATE_GUARDED_BY(mutex_) = nullptr;
};

}  // namespace quorate::cluster
