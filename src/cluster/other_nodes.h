// OtherNodes is everything between this node and the others of its cluster: it takes their messages and
// calls, lets time pass for the groups, and has the groups that this node leads grow with the cluster.
//
//   messages ─► the partition, or ReplicaProvisioner if it does not run here
//   calls    ─► join, transactions for a leader, packs, checkpoints, new groups
//   time     ─► a tick for each partition, every 100 ms; now and then MemberPlan for those led here
//
// Safe from any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/cluster_status.h"
#include "cluster/common/node_env.h"
#include "cluster/common/node_events.h"
#include "cluster/disk/disk_stall_detector.h"
#include "cluster/housekeeping/object_tasks.h"
#include "cluster/liveness/leader_contact.h"
#include "cluster/liveness/node_addresses.h"
#include "cluster/liveness/node_capacity.h"
#include "cluster/liveness/node_health.h"
#include "cluster/liveness/rollback_detector.h"
#include "cluster/meta/cluster_version.h"
#include "cluster/meta/node_table.h"
#include "cluster/node.h"
#include "cluster/partition/group_survey.h"
#include "cluster/partition/lagging_replicas.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/placement/balancer.h"
#include "cluster/placement/hibernation.h"
#include "cluster/placement/manual_moves.h"
#include "cluster/placement/placement.h"
#include "cluster/placement/replica_sizes.h"
#include "cluster/recovery/live_recovery.h"
#include "cluster/replication/checkpoint_source.h"
#include "cluster/replication/replica_checks.h"
#include "cluster/replication/replica_provisioner.h"
#include "cluster/replication/replica_repair.h"
#include "cluster/repositories/replica_locator.h"
#include "peer/links.h"

namespace quorate::cluster {

class OtherNodes {
 public:
  // All but `env` and `stores` outlive it. `writes` are those of the store in `stores`.
  OtherNodes(const NodeOptions& options, const NodeEnv& env, const DiskGuard& guard,
             std::shared_ptr<const NodeStores> stores, const kv::WriteNumbers& writes,
             DataDirectory& data, LocalRecords& records, PartitionRegistry& registry,
             ClusterVersion& version, LiveRecovery& recovery, NodeEvents& events);
  ~OtherNodes();

  OtherNodes(const OtherNodes&) = delete;
  OtherNodes& operator=(const OtherNodes&) = delete;

  // Connects; links() is null if NodeOptions::links returned none. If the node has no identity, it joins
  // the cluster of one of the `join` addresses, and waits until it has; then it has one. Blocks.
  Status Open();
  // A new node waits until it is a member of the meta partition, and copies that. Blocks.
  Status CopyMeta(const std::function<bool()>& cancelled);
  // This node's replica of the meta partition lacks entries that `leader` has dropped.
  void MetaBehind(ReplicaId leader);
  // After the meta partition was opened: connects to the nodes that it lists. Blocks for some seconds at most.
  Status FindOthers(Partition& meta);
  // After that: waits until it is current, or for a moment. Returns the leader
  // if it is behind. Blocks.
  std::optional<ReplicaId> FindMetaBehind(Partition& meta);
  // Copies the meta partition from `leader` in place of this node's replica, which is closed. Blocks.
  Status ReplaceMeta(ReplicaId leader);

  // `report` describes this node, and the partitions of the list. Blocks.
  using Reporter = std::function<NodeReport(const std::vector<PartitionId>&)>;
  // From now on calls of all kinds are answered.
  void Serve(txn::TransactionManager& meta, Catalog& catalog, Repositories& repositories,
             ObjectTasks& object_tasks, ReplicaChecks& replica_checks, Reporter report);
  // What the meta partition says of nodes.
  void OnKey(const std::string& key, const std::optional<std::string>& value) {
    nodes_.OnKey(key, value);
  }

  peer::Links* links() { return links_.get(); }
  // RollbackDetector::durable()
  std::uint64_t durable() const { return old_copies_.durable(); }
  // REQUIRES: Serve() was called.
  ReplicaLocator& referrals() { return *referrals_; }
  std::vector<NodeDescription> List() const;
  std::vector<TransferDescription> Transfers() const;
  FaultReport Faults() const;
  // Of all other nodes that can be reached. `unknown`: see cluster_status.h. Blocks.
  NodeReports AskForReports(const std::vector<PartitionId>& unknown);

  // Older nodes are refused from now on.
  void UseVersion(std::uint32_t version);
  // Clients reach this node there.
  void Announce(std::string http_address);
  // Other nodes pass requests on only to a server with this certificate.
  void AnnounceCertificate(std::string fingerprint);

  // RepositoriesOptions
  std::vector<ReplicaId> ChooseFirstMembers();
  void BootstrapOnPeers(const std::string& name, const CatalogRecord& record, Callback<> done);
  // Runs `done` when all nodes that can be reached have seen that the repository is deleted, so that
  // none of them serves it any more.
  void DeletedElsewhere(const std::string& name, Callback<> done);
  void Behind(PartitionId partition, ReplicaId leader);

  // Returns once all nodes that can be reached have applied what was committed to the meta partition
  // before this call. Returns the others. Blocks.
  std::vector<NodeId> ShareDirectory();

  // Once it serves.
  Placement& placement() { return *placement_; }
  const LaggingReplicas& lagging() const { return *lagging_; }
  const ManualMoves& orders() const { return *orders_; }
  // Whether this node can serve clients: DiskStallDetector::Check() and LeaderContact::Check().
  Status CheckContact() const;
  // Has `leader` make `to` the leader of its group. Blocks.
  Status TransferLeadership(PartitionId partition, ReplicaId leader, ReplicaId to);

  // Now and then. Groups sleep whose repositories were last used before that moment.
  void KeepHouse(std::chrono::nanoseconds unused_since);

  // Leaderships go to other nodes, as far as these take them. Blocks for two seconds at most.
  void HandOver();
  // Refuses calls, and ends copies. Before the partitions stop; time goes on for them. Blocks.
  void StopServing();
  // When they have stopped. Blocks.
  void Stop();

 private:
  struct Offer {
    ReplicaId replica;
    ReplicaId from;
  };
  using Answer = Callback<Result<std::string>>;

  void OnMessage(NodeId from, const std::string& bytes);
  void OnCall(const peer::Identity& from, std::string_view method, std::string request,
              Answer answer);
  void OnChange(NodeId node, bool alive, bool refused);
  Result<std::string> AnswerBlocking(const peer::Identity& from, std::string_view method,
                                     const std::string& request);
  Result<std::string> AnswerJoin(const std::string& request);
  void AnswerCommit(NodeId from, const std::string& request, Answer answer);

  void TellOfRepository(const std::string& name, const std::vector<NodeId>& nodes,
                        std::size_t needed, Callback<> done);
  void AnswerFound(const std::string& request, Answer answer);
  Status Join(const std::vector<std::string>& addresses, std::uint64_t incarnation,
              const std::function<bool()>& cancelled);
  bool JoinsAnew() const;
  Status NoteJoined(const NodeIdentity& identity);
  void RemoveFormerNodes();
  Status RemoveFormerNode(NodeId node);
  void StartAnew(NodeId told_by);
  bool HasMeta() const;
  void FinishRecovery();
  peer::Identity SelfForOthers() const;
  Referral SelfForRequests() const;
  Status AnnounceNow();
  void StoreAnnouncement();
  void KeepHouseNow(std::chrono::nanoseconds unused_since);
  void Tick();
  // Runs `chore` on the remote pool, unless it is `running` still.
  void StartChore(std::atomic<bool>& running, env::Task chore);
  void WatchLog();
  void ReportWrites();
  void HeedRefusals();
  void NoteRemoved();
  bool ReachesLeader() const;
  std::vector<std::string> ProblemsOf(NodeId node) const;
  void NoteQuestion(PartitionId partition, ReplicaId replica);
  void AnswerQuestions();
  void TellRemoved(const std::shared_ptr<Partition>& partition, ReplicaId replica);
  void TellRemovedNow(PartitionId partition, ReplicaId replica);
  void AskAboutRemoved();
  Result<std::string> DropReplica(const std::string& request);
  NodeId self() const { return records_.identity()->node; }

  const NodeOptions& options_;
  const NodeEnv env_;
  const std::chrono::nanoseconds begun_ = env_.clock.Monotonic();
  const DiskGuard& guard_;
  const std::shared_ptr<const NodeStores> stores_;
  DataDirectory& data_;
  LocalRecords& records_;
  PartitionRegistry& registry_;
  ClusterVersion& version_;
  LiveRecovery& recovery_;
  NodeEvents& events_;
  const std::unique_ptr<env::Strand> clock_strand_;
  const std::unique_ptr<env::Strand> watch_strand_ =
      env_.core.NewStrand();  // Runs while the disk hangs.
  DiskStallDetector log_watch_{env_.log};
  NodeTable nodes_;
  RollbackDetector old_copies_;
  std::unique_ptr<peer::Links> links_;
  std::unique_ptr<NodeAddresses> addresses_;
  std::unique_ptr<CheckpointSource> checkpoints_;
  std::unique_ptr<NodeHealth> health_;
  std::unique_ptr<LaggingReplicas> lagging_;
  std::unique_ptr<ReplicaProvisioner> keeper_;
  std::unique_ptr<GroupSurvey> survey_;
  LeaderContact contact_;
  std::unique_ptr<NodeCapacity> rooms_;
  std::unique_ptr<ReplicaSizes> sizes_;
  std::unique_ptr<ReplicaRepair> repair_;
  std::unique_ptr<ManualMoves> orders_;
  std::unique_ptr<Placement> placement_;
  std::unique_ptr<Balancer> balancer_;
  std::unique_ptr<Hibernation> sleep_;
  std::unique_ptr<ReplicaLocator> referrals_;
  txn::TransactionManager* meta_ = nullptr;
  Catalog* catalog_ = nullptr;
  Repositories* repositories_ = nullptr;
  ObjectTasks* object_tasks_ = nullptr;
  ReplicaChecks* replica_checks_ = nullptr;
  Reporter report_;

  std::atomic<bool> joined_{false};  // There are links_ and addresses_.
  std::atomic<bool> serving_{false};
  std::atomic<bool> stopped_{false};
  std::atomic<bool> placing_{false};
  std::atomic<bool> making_room_{false};
  std::atomic<bool> announcing_{false};
  std::atomic<bool> repairing_{false};
  std::atomic<bool> keeping_house_{false};
  std::atomic<int> calls_{0};  // Under way on the pools.

  mutable Mutex mutex_;  // Guards what follows.
  std::string peer_address_ QUORATE_GUARDED_BY(mutex_);
  std::string http_address_ QUORATE_GUARDED_BY(mutex_);
  peer::Versions versions_ QUORATE_GUARDED_BY(mutex_);
  std::string certificate_ QUORATE_GUARDED_BY(
      mutex_);  // The fingerprint of the server's certificate; empty without TLS.
  std::optional<std::promise<Offer>> meta_wanted_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, ReplicaId> questions_ QUORATE_GUARDED_BY(
      mutex_);  // The newest of each group, from a replica that may be no member any more.
  std::optional<ReplicaId> meta_behind_ QUORATE_GUARDED_BY(mutex_);  // The leader that said so.
  bool reopens_ QUORATE_GUARDED_BY(mutex_) = false;

  // Used by RemoveFormerNodes().
  std::chrono::nanoseconds removal_due_{0};
  std::chrono::nanoseconds removal_pause_ = std::chrono::milliseconds(500);

  std::unique_ptr<env::Timer> watch_timer_;  // Used on watch_strand_.
  int watches_ = 0;

  std::unique_ptr<env::Timer> timer_;  // Used on clock_strand_.
  int ticks_ = 0;
  int refused_as_twin_ = 0;  // For so many calls of HeedRefusals() in a row.
};

}  // namespace quorate::cluster
