// OtherNodes owns the connections between this node and the others of its cluster, and the parts that use them.
//
//   messages ─► RaftRouter ─► the partition, or ReplicaProvisioner if it does not run here
//   calls    ─► RpcServer ─► the part that has registered the call
//   time     ─► a tick for each partition that is not quiesced, every 100 ms
//
// It opens in two steps, because a node may have to join and to copy the meta partition before it has
// repositories. Safe from any thread.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/mutex.h"
#include "cluster/cluster_services.h"
#include "cluster/disk/disk_probes.h"
#include "cluster/liveness/detour_links.h"
#include "cluster/liveness/node_addresses.h"
#include "cluster/liveness/rollback_fencing.h"
#include "cluster/meta/descriptors.h"
#include "cluster/meta_copier.h"

namespace quorate::cluster {

class OtherNodes {
 public:
  // `writes` has the write numbers of the store in `base`.
  OtherNodes(ClusterServices::Base base, const kv::WriteNumbers& writes, DiskTimes& disk_times,
             DiskProbes& disk_probes);
  ~OtherNodes();

  OtherNodes(const OtherNodes&) = delete;
  OtherNodes& operator=(const OtherNodes&) = delete;

  // Connects to the other nodes, as the first step of opening. links() is null if
  // NodeOptions::links returned none. A node without an identity joins the cluster of one of the
  // `join` addresses, and has an identity when this returns. Blocks.
  Status Open();
  peer::Links* links() { return links_.get(); }
  MetaCopier& meta_copier() { return *meta_copier_; }
  // Connects to the nodes that the open meta partition lists. Blocks for some seconds at most.
  Status FindOthers(Partition& meta);
  // Waits until this node reaches the others. A node that has just joined forwards most requests,
  // so it needs them before it serves. Blocks for two seconds at most.
  void WaitForPeers();

  // Creates and starts the ClusterServices, as the second step of opening.
  void Serve(ClusterServices::Local local);
  // REQUIRES: Serve() was called.
  ClusterServices& services() { return *services_; }

  // Applies a changed key of the meta partition to the tables of nodes and of group members.
  void OnKey(const std::string& key, const std::optional<std::string>& value) {
    nodes_.OnKey(key, value);
    descriptors_.OnKey(key, value);
  }
  const Descriptors& descriptors() const { return descriptors_; }
  std::size_t replicas() const { return nodes_.replicas(); }
  bool IsRemoved(NodeId node) const { return nodes_.IsRemoved(node); }
  std::shared_ptr<const txn::Pace> pace() const { return pace_; }
  // Returns RollbackDetector::durable().
  std::uint64_t durable() const { return rollback_.durable(); }
  // Implements PartitionOptions::on_behind.
  void Behind(PartitionId partition, ReplicaId leader);
  // Implements Catalog::Observer::renamed.
  void Renamed(PartitionId partition);

  // Refuses nodes that do not understand the cluster version `version` from now on.
  void UseVersion(std::uint32_t version);
  // Announces the address at which clients reach this node. REQUIRES: Serve() was called.
  void Announce(std::string http_address);
  // Announces the fingerprint of this node's certificate. Other nodes forward requests only to a
  // server that presents it.
  void AnnounceCertificate(std::string fingerprint) {
    identity_.SetCertificate(std::move(fingerprint));
  }

  // Transfers this node's leaderships to other nodes, as far as these accept them. Blocks, for two
  // seconds at most if the nodes are fast.
  void HandOver();
  // Refuses further calls, and ends the running copies. Call it before the partitions stop, which
  // still get their ticks afterwards. Blocks.
  void StopServing();
  // Stops the links and the background work. Call it after the partitions have stopped. Blocks.
  void Stop();

 private:
  Status CheckForLostWrites();
  Result<bool> AskJoinAddresses(bool waits);
  Status Connect(peer::Identity& self);
  void StartTasks();
  void WatchDisks();
  void LoadNodes(txn::TransactionManager& meta);
  void OnCall(const peer::Identity& from, std::string_view method, std::string request,
              Respond respond);
  void OnChange(NodeId node, bool alive, bool refused);
  bool HasEnded(NodeId node) const;
  void NoteReach(NodeId node, bool alive, bool refused);
  void ReportWrites();
  void Heed(NodeId node, RollbackDetector::Verdict verdict);
  void AnswerInit(const std::string& request, Respond respond);
  Error RefuseJoinWhileWaiting(const peer::Identity& from) const;

  const ClusterServices::Base base_;
  const NodeEnv& env_ = base_.env;
  DiskStallDetector disk_stalls_;
  DiskProbes& disk_probes_;
  std::chrono::nanoseconds watched_disks_at_ =
      env_.clock.Monotonic();  // Only WatchDisks() uses it.
  const std::shared_ptr<txn::Pace> pace_ =
      std::make_shared<txn::Pace>(base_.options.election_timeout);
  NodeTable nodes_;
  Descriptors descriptors_;
  RollbackDetector rollback_;
  MutualReach reach_;
  OwnIdentity identity_{{.options = base_.options,
                         .records = base_.records,
                         .version = base_.version,
                         .nodes = nodes_}};
  RpcServer rpc_{env_};
  RaftRouter router_{
      {.registry = base_.registry, .rollback = rollback_, .recovery = base_.recovery}};
  // The ticks run on the core pool, because a slow disk of objects must not stop heartbeats.
  PeriodicTasks ticking_{env_.TasksOn(env_.core)};
  PeriodicTasks watching_{env_.TasksOn(env_.core)};  // These tasks run even while the disk hangs.

  mutable Mutex mutex_;
  std::set<NodeId> ended_ QUORATE_GUARDED_BY(mutex_);  // The nodes whose ports refuse connections.

  // Open() sets the following members.
  std::unique_ptr<peer::Links> links_;
  DetourLinks* detours_ = nullptr;  // This points to one layer of links_.
  std::optional<Joiner> joiner_;
  std::optional<RollbackFencing> fencing_;
  std::optional<MetaCopier> meta_copier_;
  std::optional<NodeAddresses> addresses_;
  std::atomic<bool> joined_{false};  // True once all the members above exist.
  // The incarnation with which a node that has never had an identity waits to join. It is 0 once
  // the node has an identity.
  std::atomic<std::uint64_t> waiting_incarnation_{0};

  std::atomic<bool> serves_{false};  // True from Serve() on.
  // Serve() sets the services. Other threads check rpc_.is_open() before they use them.
  std::optional<ClusterServices> services_;
};

}  // namespace quorate::cluster
