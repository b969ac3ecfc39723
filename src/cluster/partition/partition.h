// Partition is one open partition of this node: its two strands, its log, its transactions and its
// objects.
//
//   core strand      TransactionManager's sequencing, raft::Replica or log::LocalLog
//   storage strand   apply
//
// partition_group.cc has what it does as a member of a group on several nodes, and partition_quiescence.cc how an idle group
// does without heartbeats.
//
// Its users share ownership. The node calls Stop() once; later calls of other users return errors.
// The last user may release it on any thread. Its parts are destroyed on the storage pool, after the
// tasks that its users have posted.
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
#include "log/log_manager.h"
#include "objects/lfs_store.h"
#include "objects/object_store.h"
#include "peer/links.h"
#include "raft/replica.h"
#include "raft/transport.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

inline constexpr RepositoryId kFirstRepository{1};  // The only repository of a partition.
// A key of a partition that is there while a repository is brought back: it has objects that no reference needs yet.
inline constexpr std::string_view kRestoreKey = "restore/active";
// A key of a partition whose repository was deleted. None is created there again.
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
  std::string root{};  // Where its objects are; empty for a partition without (meta).
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  objects::ObjectStoreOptions objects{};
  txn::TransactionManagerOptions transactions{};
  std::function<void(std::size_t)> on_appended{};  // Bytes of every entry; on the core strand.
  std::function<std::uint64_t()>
      spare_bytes{};  // What housekeeping and copies may write; null: any number.
  // What the erasure of removed objects may write, as of the last call of `spare_bytes`; null: the same.
  std::function<std::uint64_t()> spare_bytes_in_need{};
  // Quotas::LimitsOf(); null: none.
  std::function<std::vector<txn::ByteLimit>(PartitionId)> byte_limits{};
  // Without spare bytes: whether the group cannot do without this replica, so that it may use the disk's reserve.
  std::function<bool(PartitionId)> may_use_reserve{};
  bool may_quiesce = false;
  Lsn installed{};               // TransactionManagerDeps::objects_installed
  peer::Links* links = nullptr;  // To the nodes of other members. Null: the group never has any.
  std::function<std::uint64_t()> durable{};  // RollbackDetector::durable(). Set if there are links.
  // This replica lacks entries that `leader` has dropped: it must copy the state from there. Any
  // thread; must not block.
  std::function<void(PartitionId id, ReplicaId leader)> on_behind{};
  OnFinding on_finding{};  // May be null.
  // FindFamilyFolders(). Not called after Stop() has ended.
  std::function<std::vector<std::string>()> list_relatives = [] {
    return std::vector<std::string>();
  };
  // ListPacksLostByRelatives(). Not called after Stop() has ended.
  std::function<std::set<std::string>()> list_packs_lost_by_relatives = [] {
    return std::set<std::string>();
  };
  std::function<bool()> has_absent_relative = [] {
    return false;
  };                                      // HasAbsentRelative(), likewise.
  PartitionRegistry* registry = nullptr;  // Has it while it runs. May be null.
  txn::KeyObserver on_keys{};             // txn::TransactionManagerDeps::on_keys
  // Once requested, callers that wait for the partition to open, lead or apply get kUnavailable,
  // now and later, and no transaction begins. Stop() must still be called.
  std::stop_token give_up{};
};

class Partition final : public std::enable_shared_from_this<Partition>, private txn::UsageSource {
 public:
  using OpenDone = Callback<Result<std::shared_ptr<Partition>>>;

  // Writes the first records of a new group with these voters, of which `self` is this node's, with
  // a sync. Every member writes the same. Blocks. Has no effect if they exist.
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

  // Any thread.
  txn::TransactionManager& transactions() { return *transactions_; }
  const txn::TransactionManager& transactions() const { return *transactions_; }
  bool has_objects() const { return objects_ != nullptr; }
  objects::ObjectStore& objects() { return *objects_; }  // REQUIRES: has_objects().
  // Whether other nodes have replicas of it, or voted in its group when it was opened.
  bool has_others() const;
  // Whether this replica has applied the deletion of its repository.
  bool is_deleted() const { return deleted_; }
  // Any thread. This replica stops because a check has found damage in it, and has found another replica intact.
  void NoteFailedCheck() { failed_check_ = true; }
  bool has_failed_check() const { return failed_check_; }

  // Any thread. Writes its objects to files. After a sync that begins later, the objects of all
  // entries up to the result are durable, once this entry is applied. Blocks.
  Result<Lsn> FlushObjects();

  // Any thread. Joins packs: objects::ObjectStore::Repack(), with the references as they are. Callers
  // run one after the other. Blocks, for minutes with a large repository.
  //   kUnavailable   the partition stops, or it was closed and opened again since the last sync
  //   kCancelled     `options.cancelled` was requested, or the partition stops
  Result<objects::RepackReport> RepackObjects(RepackOptions options);
  Result<objects::RepackNeed> NeedsRepack();
  // Whether the replica should stay open for Housekeeping: a repack runs, a job waits, or Housekeeping has not seen the last
  // request or removal yet. The same while ShareLfsFiles() has work.
  bool awaits_upkeep() const;
  void RequestUpkeep() { ++upkeep_requests_; }
  // For Housekeeping, which passes each result of the first to the second.
  struct UpkeepRequests {
    int count = 0;
    bool is_new = false;
    Lsn drop{};  // objects::ObjectStore::newest_drop()
  };
  UpkeepRequests upkeep_requests() const;
  void AnswerUpkeepRequests(const UpkeepRequests& seen, bool stays_awake);
  // A repack has done all that can be done for now (kRepackTriedFile).
  void RecordRepackTried();
  // Removes objects and LFS files that nobody needs from every replica. Their bytes go with the next repack of each. Blocks as the
  // above.
  //   kNotLeader     another node has to do it
  //   kUnavailable   try again later
  //   kCorruption    this replica is damaged, or the second witness (removal_witness.h) has refused
  Result<PruneReport> PruneObjects(const PruneOptions& options);
  // Repository::EraseRemoved()
  Status EraseRemoved(Lsn entry, Erasure erasure);
  // Requested when the partition stops.
  std::stop_token stopping() const { return end_repack_.get_token(); }
  // Any thread. Reads the directories of its objects. REQUIRES: it has a root.
  Result<StorageDescription> DescribeStorage();

  // The group, if it has other members. Any thread; nothing blocks.

  // A message from another member. One with entries that name packs that are not here is dropped, and
  // the packs are fetched: the leader sends it again.
  void Step(raft::Message message);
  // How long no other member has written. Any thread.
  // A quiesced group expects nothing.
  std::chrono::nanoseconds silent_for() const {
    return quiesced_ticks_ > 0 ? std::chrono::nanoseconds(0)
                               : env_.clock.Monotonic() - heard_at_.load();
  }
  // A tenth of a second has passed.
  void Tick();
  // A quiesced replica gets no ticks, but learns now and then how many it has missed. Any thread.
  void CountQuiescedTicks(int ticks);
  // The process on `node` has ended. If it led, the others need not wait for a timeout.
  void ForgetLeader(NodeId node);
  // After it was opened: sees to it that the group has a leader soon. kNow: this replica tries at once, because
  // the group may sleep. A group that has a leader keeps it. kAsCreator: the same for a group that this node has just created.
  enum class Hurry { kAsCreator, kNow, kSoon };
  void FindLeader(Hurry hurry);
  // Its next entries wait for packs that are on their way. Any thread.
  bool fetches_for_log() const { return fetches_for_log_; }
  // Leaves out all ticks until as many calls of ResumeTicks(), or until NoteLeaderSought(). Any thread.
  void SuspendTicks();
  void ResumeTicks() { --suspensions_; }
  bool is_suspended() const { return suspensions_ > 0 && !leader_sought_; }
  // `member` knows no leader, and learns of this one only by a heartbeat. Any thread.
  void NoteLeaderSought(ReplicaId member);
  // The call kQuiesce (partition_quiescence.cc). `done` runs on any thread.
  void Quiesce(ReplicaId leader, Term term, Lsn last, Callback<Status> done);
  // `node` cannot be reached, or its connection was lost. A quiesced replica that relies on it counts time again.
  void NoteUnreachable(NodeId node);
  // These three block, and are not for the core pool.
  Status TransferLeadership(ReplicaId to);
  // The group as its leader knows it.
  struct Group {
    bool leading = false;
    bool elected = false;  // It leads, or will once its no-op is committed.
    bool settled = false;  // No change of members is under way.
    consensus::ConfState members;
    Lsn applied;
    Lsn committed;
    Lsn last;
    Term term;
    std::vector<consensus::PeerProgress> progress;  // Empty unless it leads.
  };
  Group DescribeGroup();
  // The state with the members as of the same entry.
  struct GroupSnapshot {
    txn::Snapshot snapshot;
    consensus::ConfState members;
  };
  Result<GroupSnapshot> TakeGroupSnapshot();
  Status ChangeMembers(const consensus::ConfChange& change);

  // Fetches packs that lie beside the log from `node`. Ok: all are durable here. Blocks.
  Status TakePacks(NodeId node, const std::vector<objects::NamedPack>& packs);
  // The same with the files of these packs as an order describes them.
  Status TakePacks(NodeId node, const std::vector<objects::NamedPack>& packs,
                   std::vector<internal::TransferFile> files);
  // It is cancelled when the partition stops. REQUIRES: the partition has links.
  Transfer NewTransfer(TransferSource source) const;
  // Copies the part of an LFS file that `node` has received so far. Does nothing if another thread copies it. Blocks.
  Status TakeArrivingLfsFile(NodeId node, const Sha256Digest& id);
  // Repository::RepairLfsFile()
  Status RepairLfsFile(const Sha256Digest& id);
  // Repairs it with the bytes that `read` gets from `node`. Blocks. kCorruption: they have another id.
  Status ReplaceLfsFile(const Sha256Digest& id, NodeId node, const objects::ReadLfsPiece& read);
  // Hashes the file, and repairs it unless it is intact. Blocks.
  Status EnsureLfsFile(const Sha256Digest& id, const std::stop_token& cancelled = {});
  // Repository::SpreadLfsFile()
  Status SpreadLfsFile(const Sha256Digest& id);
  // Now and then. Removes the bytes of LFS files that have no record. Blocks.
  Status SweepLfsFiles();
  // Now and then. objects::LfsStore::ShareWith() the relatives on this node. Blocks, for minutes with large files.
  Status ShareLfsFiles();

  // Any thread.
  void UpdateMetrics();
  // Now and then. Removes packs that other nodes have copied here for pushes that were refused. Blocks.
  void DropRefusedPacks();

  // Any thread, once. Lets running transactions end. `done` runs on the storage pool when no task
  // of the partition is left.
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
  Result<std::vector<git::ObjectId>> ListTips() const;  // What references point at, in order.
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
  void
  TakeTurns();  // On the core strand: has this replica campaign, with the others, until one leads.
  void Campaign();  // On the core strand. A learner asks a voter to do it.
  void BeginQuiescence(int ticks);
  bool TryToQuiesce();  // On the core strand.
  void NoteTraffic(std::string_view message);
  void EndQuiescence();
  bool PostToGroup(env::Task task);
  void CloseGroup();
  template <class T, class Ask>
  T AskGroup(Ask ask, T closed);
  void FetchForLog(ReplicaId leader, const std::vector<objects::NamedPack>& packs, env::Task step);
  Status TakeIntactPacks(NodeId first, const std::vector<objects::NamedPack>& packs);
  bool BeginFetch(const Sha256Digest& digest, bool waits);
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
  void RecordJoined();
  void RecordTime(const char* file);
  std::function<Status(const std::vector<objects::NamedPack>&)> DropStagedExcept();

  const PartitionOptions options_;
  const NodeEnv env_;
  // Destroyed after stores_, because a count of 0 means that the stores may be opened again.
  const PartitionCount::Presence presence_;
  const std::shared_ptr<const NodeStores> stores_;
  ReplicaId replica_;
  bool alone_at_start_ = true;
  bool grown_ = false;  // Since then. On the core strand.
  std::atomic<bool> deleted_{false};
  std::atomic<bool> failed_check_{false};

  const std::unique_ptr<env::Strand> strand_;
  std::unique_ptr<env::Strand> storage_;
  std::unique_ptr<GroupLink> link_;             // Null without other members.
  std::unique_ptr<raft::Transport> transport_;  // Null with a link, and with LogMode::kLocal.
  std::unique_ptr<objects::ObjectStore> objects_;
  std::unique_ptr<log::LogManager> log_;
  raft::Replica* raft_ = nullptr;  // That is log_; null with LogMode::kLocal.
  std::shared_ptr<txn::TransactionManager> transactions_;
  std::optional<std::stop_callback<std::function<void()>>> give_up_;

  // Set while the caller of Open() waits. The partition keeps itself alive until then.
  struct Opening {
    OpenDone done;
    std::shared_ptr<Partition> self;
  };

  // On the core strand.
  int campaign_in_ = 0;  // Ticks until this replica campaigns if nobody leads; 0: it does not.
  int campaigns_left_ = 0;
  bool had_leader_ = false;  // At the last tick.
  int idle_ticks_ = 0;       // In a row, as the leader.
  Lsn idle_at_;

  std::atomic<int> suspensions_{0};
  std::atomic<bool> leader_sought_{false};  // Since the first of them began.

  std::atomic<int> quiesced_ticks_{0};   // So many ticks are left out.
  std::atomic<bool> woke_alone_{false};  // A commit has ended that, and sent no message of Raft.
  std::atomic<bool> disturbed_{false};   // Since the last tick, something has ended that early.

  std::atomic<std::chrono::nanoseconds> heard_at_;

  ReplicaId leader_at_stop_;  // Written by Stop().

  Mutex group_mutex_;  // Guards what follows.
  bool group_closed_ QUORATE_GUARDED_BY(group_mutex_) = false;

  std::atomic<bool> fetches_for_log_{false};  // One thread copies packs for entries that wait.
  std::atomic<std::chrono::nanoseconds> fetches_again_at_{};  // After no member had an intact pack.
  std::chrono::nanoseconds packs_dropped_{0};                 // When DropRefusedPacks() last did.

  Mutex fetching_mutex_;  // Guards what follows.
  quorate::Condition fetched_;
  std::set<Sha256Digest> fetching_
      QUORATE_GUARDED_BY(fetching_mutex_);  // Packs that a thread is copying from another node.

  std::stop_source end_repack_;         // Ends copies of packs, too.
  Mutex repack_mutex_;                  // Held while packs are joined.
  std::atomic<int> purges_waiting_{0};  // For that mutex.
  bool correction_failed_ QUORATE_GUARDED_BY(repack_mutex_) = false;
  std::atomic<bool> repacking_{false};  // From its first step on.
  Mutex sweep_mutex_;                   // Held during SweepLfsFiles().
  Mutex share_mutex_;                   // Held during ShareLfsFiles().

  std::atomic<int> upkeep_requests_{0};
  std::atomic<int> upkeep_requests_seen_{0};
  std::atomic<Lsn> drop_seen_{};
  std::atomic<bool> stays_for_upkeep_{false};

  Mutex mutex_;  // Guards the members below.
  std::optional<Opening> opening_ QUORATE_GUARDED_BY(mutex_);
  env::Gauge* applied_gauge_ QUORATE_GUARDED_BY(mutex_) = nullptr;  // Null once stopped.
};

}  // namespace quorate::cluster
