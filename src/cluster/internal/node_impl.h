// Node::Impl owns the parts of a Node. node_disks.cc and node_opening.cc open it, node.cc runs and
// closes it, and node_status.cc and node_summary.cc describe it.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "cluster/clock/clock_watch.h"
#include "cluster/cluster_status.h"
#include "cluster/common/node_events.h"
#include "cluster/common/task_group.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/disk_guard.h"
#include "cluster/disk/local_records.h"
#include "cluster/disk/store_damage.h"
#include "cluster/disk/timed_disks.h"
#include "cluster/disk/unsynced_partitions.h"
#include "cluster/disk/volume_marks.h"
#include "cluster/disk/volumes.h"
#include "cluster/group_census.h"
#include "cluster/housekeeping/archive_wait.h"
#include "cluster/housekeeping/housekeeping.h"
#include "cluster/housekeeping/object_tasks.h"
#include "cluster/housekeeping/quotas.h"
#include "cluster/housekeeping/released_packs.h"
#include "cluster/housekeeping/upkeep_sweep.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/cluster_version.h"
#include "cluster/meta/event_feed.h"
#include "cluster/meta/key_watch.h"
#include "cluster/meta/running_time.h"
#include "cluster/meta/upgrade_finalizer.h"
#include "cluster/node.h"
#include "cluster/other_nodes.h"
#include "cluster/partition/object_syncer.h"
#include "cluster/partition/partition.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/process_probe.h"
#include "cluster/readiness/stale_reads.h"
#include "cluster/recovery/live_recovery.h"
#include "cluster/repositories/repositories.h"
#include "cluster/repositories/unfinished_names.h"
#include "cluster/scanner/replica_queue.h"
#include "cluster/scrubbing/lfs_inventory.h"
#include "cluster/scrubbing/replica_checks.h"
#include "cluster/scrubbing/scrubber.h"

namespace quorate::cluster {

class Node::Impl {
 public:
  Impl(NodeOptions options, const NodeEnv& env)
      : options_(std::move(options)),
        disk_times_(std::make_shared<DiskTimes>(options_.data_directory, env.clock, env.metrics)),
        disk_probes_(*disk_times_, env.files, env.watch),
        files_(TimeFiles(env.files, disk_times_)),
        env_(env.WithFiles(*files_)),
        volumes_(env_.mounts, disk_times_.get()),
        guard_({.bytes = options_.free_bytes_min, .files = options_.free_files_min}, volumes_,
               env_.clock, env_.metrics),
        version_(options_.version, env_.wall, env_.logger,
                 [this](std::uint32_t version) { UseVersion(version); }) {}

  ~Impl() { QUORATE_CHECK(meta_ == nullptr); }

  Status Open();
  // Adds advice to an error of Open().
  Error ExplainFailedOpening(Error error) const;
  void Stop();
  void GiveUp() {
    repositories_->GiveUp();
    // This ends the creations and the requests for unknown names that wait for the meta partition.
    give_up_.request_stop();
  }

  NodeId id() const { return records_->identity()->node; }
  std::string cluster_id() const { return records_->identity()->cluster; }
  OtherNodes* others() { return others_.get(); }
  // Returns null for a node that always stands alone.
  peer::Links* links() const { return others_ == nullptr ? nullptr : others_->links(); }
  Status TransferLeadership(PartitionId id, NodeId to);
  Status TransferElsewhere(PartitionId id, NodeId to);

  Result<ClusterDescription> DescribeCluster() const;
  ClusterDescription SummarizeLocally() const;
  Result<ClusterDescription> SummarizeCluster(std::size_t listed) const;

 private:
  friend class ClusterAdmin;
  friend class Node;

  void MakeParts();
  Status OpenDisks();
  Status OpenStore();
  Result<OpenedStore> OpenRocksDb();
  Result<bool> AcceptDamagedLog(const Error& damage);
  Status NoteLostWrites(const std::string& reason, const std::vector<std::string>& others);
  Error ExplainDamagedStore(const Error& error) const;
  Status CheckVolumes();
  MarkedStore marked_store();
  bool NoteOthersInMarks();
  void MarkVolumes();
  Status OpenIdentity();
  Status OpenRecovery();
  Status OpenMeta();
  Status StartMeta();
  Status OpenVersion();
  void StopMeta();
  Status DropLeftovers();
  Status DropStrays();
  Status OpenRepositories();
  ScannedReplica ReadReplica(PartitionId partition) const;
  void UseVersion(std::uint32_t version);
  txn::TransactionManagerOptions TransactionOptionsOfRepositories() const;
  void StartTasks();
  void UpdateAllMetrics();
  Status ShareLfsFiles();
  void WatchClock();
  void StoreRunningTime();
  void ConfirmAccess();
  Status OpenStaleReads();
  Status NoteContacts();
  void DropStraysLater();

  PartitionDescription DescribeOpen(const Partition& partition) const;
  Result<PartitionDescription> DescribeClosed(PartitionId id) const;
  NodeReport Report() const;
  std::vector<GroupReport> ReportGroups(const std::vector<PartitionId>& asked_for) const;
  // Describes the partitions in `ids`, except those that are deleted, or neither ready nor open.
  std::vector<PartitionDescription> DescribeEach(const std::vector<PartitionId>& ids) const;
  std::vector<NodeId> ListLivePeers() const;
  NodeReports GatherReports(const std::vector<NodeId>& peers) const;
  // Between BeginDescription() and FinishDescription(), the caller adds the partitions as this node
  // knows them.
  ClusterDescription BeginDescription() const;
  Status FinishDescription(NodeReports& reports, ClusterDescription& cluster) const;
  Result<ClusterDescription> DescribeClusterWith(const std::vector<PartitionId>& ids) const;
  void RegisterStatusCalls(RpcServer& rpc) const;

  PartitionDescription DescribeSleeping(const GroupCensus::Members& members,
                                        const NodeReports& reports) const;
  std::vector<PartitionDescription> DescribeDivided(GroupCensus::Query query,
                                                    const NodeReports& reports) const;
  Result<std::string> AnswerIrregularGroups(Lsn position) const;

  const NodeOptions options_;
  const std::shared_ptr<DiskTimes> disk_times_;
  DiskProbes disk_probes_;
  const std::shared_ptr<env::FileSystem> files_;
  const NodeEnv env_;
  Volumes volumes_;
  const DiskGuard guard_;
  ClusterVersion version_;

  access::AccessTable access_{env_.clock, env_.wall};
  NodeEvents events_{env_.clock};
  ArchiveLink archive_;
  ProcessProbe probe_;
  TaskGroup lookups_;  // The running lookups of names, which may still query the meta partition.
  PeriodicTasks local_tasks_{env_.TasksOn(env_.storage)};
  // These tasks commit to the meta partition.
  PeriodicTasks meta_tasks_{env_.TasksOn(env_.remote)};
  PeriodicTasks scanning_{env_.TasksOn(env_.storage)};
  PeriodicTasks confirming_{env_.TasksOn(env_.remote)};  // These tasks may take hours.
  PeriodicTasks sweeping_{env_.TasksOn(env_.remote)};  // These tasks wait for repositories to open.

  std::unique_ptr<DataDirectory> data_;
  ClockWatch clock_watch_{env_};
  std::unique_ptr<VolumeMarks> marks_;
  std::atomic<bool> marking_fails_{false};
  const std::shared_ptr<StoreDamage> store_damage_ = std::make_shared<StoreDamage>(env_.clock);
  const std::shared_ptr<ChangedReplicas> changed_ = std::make_shared<ChangedReplicas>();
  ReplicaScanner scanner_{{.clock = env_.clock,
                           .changed = *changed_,
                           .list_after =
                               [this](PartitionId after, std::size_t count) {
                                 return catalog_->ListPartitionsAfter(after, count);
                               },
                           .read = std::bind_front(&Impl::ReadReplica, this)}};
  const ReplicaQueue::Deps queues_{
      .clock = env_.clock,
      .metrics = env_.metrics,
      .rest = *env_.rest,
      .scanner = scanner_,
      .is_deleted = [this](PartitionId id) { return catalog_->IsDeleted(id); },
      .open = [this](PartitionId id, FindDone done) { repositories_->Open(id, std::move(done)); }};
  std::shared_ptr<const NodeStores> stores_;
  const kv::WriteNumbers* writes_ = nullptr;  // The write numbers of the store in stores_.
  std::unique_ptr<LocalRecords> records_;
  PartitionRegistry registry_;
  std::unique_ptr<LiveRecovery> recovery_;
  std::unique_ptr<OtherNodes> others_;  // The pointer is null for a node that always stands alone.
  std::unique_ptr<StaleReads> stale_reads_;  // The pointer is null if others_ is null.
  bool serves_stale_ = false;                // The state that NoteContacts() has logged last.
  std::stop_source give_up_;
  std::shared_ptr<Partition> meta_;
  std::unique_ptr<RunningTime> running_time_;
  std::unique_ptr<UpgradeFinalizer> finalizer_;
  std::atomic<bool> strays_dropped_{false};
  std::unique_ptr<env::Strand> catalog_strand_;
  std::unique_ptr<Catalog> catalog_;
  std::unique_ptr<GroupCensus> census_;
  std::unique_ptr<KeyWatches> key_watches_;
  std::unique_ptr<EventFeed> feed_;
  std::unique_ptr<UnsyncedPartitions> unsynced_;
  std::unique_ptr<ObjectSyncer> syncer_;
  std::unique_ptr<Housekeeping> housekeeping_;
  std::unique_ptr<ReplicaQueue> leftovers_;
  std::unique_ptr<UpkeepSweep> upkeep_sweep_;
  std::unique_ptr<ReleasedPacks> released_packs_;
  std::unique_ptr<Repositories> repositories_;
  std::unique_ptr<UnfinishedNames> unfinished_;
  std::unique_ptr<ObjectTasks> object_tasks_;
  std::unique_ptr<Quotas> quotas_;
  std::unique_ptr<ArchiveWait> archive_wait_;
  std::unique_ptr<ReplicaChecks> replica_checks_;
  std::unique_ptr<Scrubber> scrubber_;
  LfsInventory lfs_inventory_{env_.files, [this](PartitionId partition, const Error& why) {
                                scrubber_->AddSuspect(records_->StoredAs(partition), why);
                              }};

  // MakeParts() creates the following parts, which callers get from Node.
  std::unique_ptr<Metadata> metadata_;
  std::unique_ptr<Membership> membership_;
  std::unique_ptr<Maintenance> maintenance_;
  std::unique_ptr<RepositoryManager> manager_;
};

}  // namespace quorate::cluster
