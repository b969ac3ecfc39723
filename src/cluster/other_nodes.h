// OtherNodes owns the connections between this node and the others of its cluster, and the parts that use them.
//
//   messages ─► RaftRouter ─► the partition, or ReplicaProvisioner if it does not run here
//   calls    ─► RpcServer ─► the part that has registered the call
//   time     ─► a tick for each partition, every 100 ms
//
// It opens in two steps, because a node may have to join and to copy the meta partition before it has
// repositories. Safe from any thread.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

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
  // `writes` are those of the store in `base`.
  OtherNodes(ClusterServices::Base base, const kv::WriteNumbers& writes, DiskTimes& disk_times,
             DiskProbes& disk_probes);
  ~OtherNodes();

  OtherNodes(const OtherNodes&) = delete;
  OtherNodes& operator=(const OtherNodes&) = delete;

  // Connects; links() is null if NodeOptions::links returned none. If the node has no identity, it joins
  // the cluster of one of the `join` addresses, and waits until it has; then it has one. Blocks.
  Status Open();
  peer::Links* links() { return links_.get(); }
  MetaCopier& meta_copier() { return *meta_copier_; }
  // After the meta partition was opened: connects to the nodes that it lists. Blocks for some seconds at most.
  Status FindOthers(Partition& meta);
  // For a node that has just joined: it passes most requests on, so it must reach the others before it serves. Blocks
  // for two seconds at most.
  void WaitForPeers();

  // The second step.
  void Serve(ClusterServices::Local local);
  // REQUIRES: Serve() was called.
  ClusterServices& services() { return *services_; }

  // What the meta partition says of nodes and of the members of groups.
  void OnKey(const std::string& key, const std::optional<std::string>& value) {
    nodes_.OnKey(key, value);
    descriptors_.OnKey(key, value);
  }
  const Descriptors& descriptors() const { return descriptors_; }
  std::size_t replicas() const { return nodes_.replicas(); }
  bool IsRemoved(NodeId node) const { return nodes_.IsRemoved(node); }
  std::shared_ptr<const txn::Pace> pace() const { return pace_; }
  // RollbackDetector::durable()
  std::uint64_t durable() const { return rollback_.durable(); }
  // RepositoriesOptions::on_behind
  void Behind(PartitionId partition, ReplicaId leader);
  // Catalog::Observer::renamed
  void Renamed(PartitionId partition);

  // Older nodes are refused from now on.
  void UseVersion(std::uint32_t version);
  // Clients reach this node there. REQUIRES: Serve() was called.
  void Announce(std::string http_address);
  // Other nodes pass requests on only to a server with this certificate.
  void AnnounceCertificate(std::string fingerprint) {
    identity_.SetCertificate(std::move(fingerprint));
  }

  // Leaderships go to other nodes, as far as these take them. Blocks, among fast nodes for two seconds at most.
  void HandOver();
  // Refuses calls, and ends copies. Before the partitions stop; time continues for them. Blocks.
  void StopServing();
  // When they have stopped. Blocks.
  void Stop();

 private:
  Status CheckForLostWrites();
  Result<bool> AskJoinAddresses(bool waits);
  Status Connect(peer::Identity& self);
  void StartTasks();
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
  PeriodicTasks ticking_{
      env_.TasksOn(env_.core)};  // A slow disk of objects must not stop heartbeats.
  PeriodicTasks watching_{env_.TasksOn(env_.core)};  // Runs while the disk hangs.

  mutable Mutex mutex_;
  std::set<NodeId> ended_ QUORATE_GUARDED_BY(mutex_);  // Their ports refuse connections.

  // Set by Open().
  std::unique_ptr<peer::Links> links_;
  DetourLinks* detours_ = nullptr;  // A layer of links_.
  std::optional<Joiner> joiner_;
  std::optional<RollbackFencing> fencing_;
  std::optional<MetaCopier> meta_copier_;
  std::optional<NodeAddresses> addresses_;
  std::atomic<bool> joined_{false};  // All these exist.
  // That of a node that has never had an identity, until it has one. Otherwise 0.
  std::atomic<std::uint64_t> waiting_incarnation_{0};

  std::atomic<bool> serves_{false};  // From Serve() on.
  std::optional<ClusterServices>
      services_;  // Set by Serve(). Other threads ask rpc_.is_open() first.
};

}  // namespace quorate::cluster
