// ClusterServices owns the parts of a node that work with other nodes once its repositories can be
// opened. It connects them, registers their calls, and has the table of their background work.
//
// Safe from any thread.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "cluster/cluster_status.h"
#include "cluster/common/periodic_tasks.h"
#include "cluster/housekeeping/archive_wait.h"
#include "cluster/housekeeping/missed_purges.h"
#include "cluster/housekeeping/object_tasks.h"
#include "cluster/housekeeping/quotas.h"
#include "cluster/joiner.h"
#include "cluster/liveness/mutual_reach.h"
#include "cluster/liveness/node_capacity.h"
#include "cluster/liveness/node_health.h"
#include "cluster/partition/group_survey.h"
#include "cluster/partition/lagging_replicas.h"
#include "cluster/placement/balancer.h"
#include "cluster/placement/creators.h"
#include "cluster/placement/descriptor_publisher.h"
#include "cluster/placement/manual_moves.h"
#include "cluster/placement/placement.h"
#include "cluster/placement/removal_waits.h"
#include "cluster/placement/replica_sizes.h"
#include "cluster/placement/takeover.h"
#include "cluster/process_probe.h"
#include "cluster/raft_router.h"
#include "cluster/readiness/absence_watch.h"
#include "cluster/readiness/leader_contact.h"
#include "cluster/readiness/readiness.h"
#include "cluster/recovery/recovery_result.h"
#include "cluster/replication/catalog_notices.h"
#include "cluster/replication/checkpoint_source.h"
#include "cluster/replication/history_comparison.h"
#include "cluster/replication/replica_gc.h"
#include "cluster/replication/replica_provisioner.h"
#include "cluster/replication/replica_repair.h"
#include "cluster/replication/replica_shrinker.h"
#include "cluster/replication/set_aside_replicas.h"
#include "cluster/repositories/group_deletion.h"
#include "cluster/repositories/replica_locator.h"
#include "cluster/scrubbing/replica_checks.h"
#include "cluster/scrubbing/scrubber.h"
#include "cluster/sleep/catch_up.h"
#include "cluster/sleep/group_waker.h"
#include "cluster/sleep/hibernation.h"

namespace quorate::cluster {

class ClusterServices {
 public:
  // Base has the parts that exist before this node serves. They outlive the ClusterServices.
  struct Base {
    const NodeOptions& options;
    const NodeEnv& env;
    const DiskGuard& guard;
    std::shared_ptr<const NodeStores> stores;
    DataDirectory& data;
    LocalRecords& records;
    PartitionRegistry& registry;
    ClusterVersion& version;
    LiveRecovery& recovery;
    NodeEvents& events;
  };
  struct Network {
    peer::Links& links;
    RpcServer& rpc;
    RaftRouter& router;
    NodeTable& nodes;
    Descriptors& descriptors;
    OwnIdentity& identity;
    Joiner& joiner;
    RollbackDetector& rollback;
    const MutualReach& reach;
    txn::Pace& pace;
    const DiskStallDetector& disk_stalls;
    std::function<bool(NodeId)> has_ended;  // See NodeRoles::HasEnded().
  };
  struct Local {
    txn::TransactionManager& meta;
    Catalog& catalog;
    Repositories& repositories;
    ObjectTasks& object_tasks;
    ArchiveWait& archive_wait;
    ReplicaChecks& replica_checks;
    Scrubber& scrubber;
    ProcessProbe& probe;
    Quotas& quotas;
    const ReplicaQueue::Deps& queues;
    access::AccessTable& access;
    std::function<NodeReport()> report;  // Describes this node. Blocks.
    // Registers the remaining calls that the cluster status needs.
    std::function<void(RpcServer&)> register_calls;
    std::function<void()> give_up;  // Node::GiveUp()
  };

  ClusterServices(Base base, Network network, Local local);

  ClusterServices(const ClusterServices&) = delete;
  ClusterServices& operator=(const ClusterServices&) = delete;

  // Starts the background work. From now on the node answers calls of all kinds.
  void Start();
  // Refuses further calls, and ends the running copies. Call it before the partitions stop. Blocks.
  void StopServing();
  // Waits for the background work. REQUIRES: the partitions and the links have stopped, because
  // that work may wait for them.
  void Stop();

  NodeCommands& commands() { return commands_; }
  const RemovalWaits& removal_waits() const { return removal_waits_; }
  Creators& creators() { return creators_; }
  MissedPurges& missed_purges() { return missed_purges_; }
  ReplicaLocator& locator() { return locator_; }
  ReplicaProvisioner& provisioner() { return provisioner_; }
  CatalogNotices& notices() { return notices_; }
  GroupDeletion& deletion() { return deletion_; }
  SetAsideReplicas& set_aside() { return set_aside_; }
  LaggingReplicas& lagging() { return lagging_; }
  ChosenLeaders& chosen_leaders() { return chosen_leaders_; }
  const NodeHealth& health() const { return health_; }
  const ManualMoves& orders() const { return orders_; }

  bool is_read_replica() const { return is_read_replica_; }
  std::vector<NodeDescription> ListNodes() const;
  // Sets the members that come from the node's health report.
  void AddHealth(NodeDescription& node) const;
  FaultReport Faults() const;
  ReplicaFindings Findings() const;
  // Checks whether this node can serve clients, with ReplicaLocator::CheckStall() and
  // LeaderContact::Check().
  Status CheckContact() const;
  Status CheckReady() const;  // See Membership::CheckReady().
  Status CheckCaughtUp() const { return readiness_.Check(); }
  std::vector<ReplicaId> ChooseFirstMembers();
  Status CheckWithinShare(const std::string& name);  // See Membership::CheckWithinShare().
  // Schedules an announcement of this node. Call it after OwnIdentity has changed.
  void AnnounceSoon() { announcing_.RunNow(); }
  // Notes that a repository was renamed, because a read replica may now have to take or drop it.
  void NoteRenamed(PartitionId partition);
  void RepairSoon() {
    repairing_.Post([this] { static_cast<void>(repair_.Poll()); });
  }

 private:
  void RegisterCalls();
  void AddTasks();
  void WatchContact();
  Lsn FindCatalogQuiesced() const;
  void ConfirmCatalog();
  void StayAwakeIfUnwell();
  void EndIfDiskHangs();
  void FollowDelays();
  void PublishPorts();
  void GiveUpIfRemoved();
  bool ReachesLeader() const;
  bool ReachesMostVoters() const;
  Readiness::ReplicaConditions AskForConditions(const std::vector<NodeId>& others) const;
  Status Announce();

  const Base base_;
  const Network network_;
  const Local local_;
  const NodeId self_ = base_.records.identity()->node;
  const std::chrono::nanoseconds begun_ = base_.env.clock.Monotonic();
  const bool is_read_replica_ = network_.nodes.IsReadReplica(self_);

  CheckpointSource checkpoints_;
  NodeHealth health_;
  std::vector<Fitness> fitness_of_nodes_;  // Only StayAwakeIfUnwell() uses it.
  LaggingReplicas lagging_;
  ReplicaProvisioner provisioner_;
  GroupSurvey survey_;
  NodeCapacity capacity_;
  ReplicaSizes sizes_;
  std::uint64_t measured_closings_ = 0;  // Only one task uses this cursor.
  HistoryComparison comparison_{*base_.stores->logs, base_.records, base_.registry, network_.links};
  ReplicaRepair repair_;
  ReplicaShrinker shrinker_{{base_.env.clock, base_.registry, base_.stores->reserve, lagging_,
                             provisioner_, network_.links}};
  SetAsideReplicas set_aside_;
  RecoveryCheck recovery_check_{
      {base_.env, base_.records, local_.meta, local_.catalog, local_.repositories}};
  ManualMoves orders_;
  ChosenLeaders chosen_leaders_{{self_, base_.env.clock, health_, network_.links}};
  NodeRoles roles_;
  Creators creators_{self_};
  ReplicaRelease release_;
  NodeCommands commands_;
  Departures departures_;
  Placement placement_;
  RemovalWaits removal_waits_;
  GroupWaker waker_;
  Balancer balancer_;
  DescriptorPublisher publisher_;
  Hibernation hibernation_;
  CatchUp catch_up_;
  Takeover takeover_;
  Readiness readiness_;
  ReplicaLocator locator_;
  ReplicaGc gc_;
  CatalogNotices notices_;
  GroupDeletion deletion_;
  MissedPurges missed_purges_{{self_, base_.env, local_.meta, network_.nodes, local_.object_tasks}};
  LeaderContact contact_{base_.env.clock, local_.meta.pace()};
  std::optional<AbsenceWatch> absence_;  // Only a read replica has this watch.
  const RaftRouter::Helpers helpers_{.provisioner = provisioner_, .lagging = lagging_, .gc = gc_};

  // These tasks run even while the disk hangs.
  PeriodicTasks watching_{base_.env.TasksOn(base_.env.core)};
  PeriodicTasks polling_{base_.env.TasksOn(base_.env.storage)};
  PeriodicTasks waking_{base_.env.TasksOn(base_.env.storage)};
  // Each of the following sets of tasks may wait for other nodes.
  PeriodicTasks placing_{base_.env.TasksOn(base_.env.watch)};
  PeriodicTasks evicting_{base_.env.TasksOn(base_.env.remote)};
  PeriodicTasks announcing_{base_.env.TasksOn(base_.env.remote)};
  PeriodicTasks repairing_{base_.env.TasksOn(base_.env.remote)};
  PeriodicTasks discarding_{base_.env.TasksOn(base_.env.remote)};  // These tasks may take hours.
  PeriodicTasks maintaining_{base_.env.TasksOn(base_.env.remote)};
  PeriodicTasks catching_up_{base_.env.TasksOn(base_.env.remote)};
  const std::array<PeriodicTasks*, 10> all_tasks_ = {
      &watching_,  &polling_,    &placing_,     &evicting_,    &announcing_,
      &repairing_, &discarding_, &maintaining_, &catching_up_, &waking_};
};

}  // namespace quorate::cluster
