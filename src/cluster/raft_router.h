// RaftRouter brings the messages of Raft groups to their replicas on this node. Safe from any thread.
#pragma once

#include <atomic>
#include <string>

#include "base/callback.h"
#include "base/mutex.h"
#include "cluster/liveness/rollback_detector.h"
#include "cluster/partition/lagging_replicas.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/recovery/live_recovery.h"
#include "cluster/replication/replica_gc.h"
#include "cluster/replication/replica_provisioner.h"

namespace quorate::cluster {

class RaftRouter {
 public:
  // All dependencies outlive the RaftRouter.
  struct Deps {
    const PartitionRegistry& registry;
    RollbackDetector& rollback;
    const LiveRecovery& recovery;
  };

  explicit RaftRouter(const Deps& deps) : deps_(deps) {}

  RaftRouter(const RaftRouter&) = delete;
  RaftRouter& operator=(const RaftRouter&) = delete;

  // The helpers handle the messages that cannot simply be delivered to an open replica.
  struct Helpers {
    ReplicaProvisioner& provisioner;
    LaggingReplicas& lagging;
    ReplicaGc& gc;
  };
  // Sets the helpers, which must outlive the connections. Null means that the node does not serve.
  void SetHelpers(const Helpers* helpers) { helpers_ = helpers; }

  // A MetaOffer reports that the leader of the meta partition has sent a message to a replica that
  // this node lacks.
  struct MetaOffer {
    ReplicaId replica;
    ReplicaId from;
  };
  // Calls `done` with the next MetaOffer. `done` runs under a lock.
  void ExpectMetaOffer(Callback<MetaOffer> done);

  void OnMessage(NodeId from, const std::string& bytes);

 private:
  void Deliver(raft::Message message);

  const Deps deps_;
  std::atomic<const Helpers*> helpers_{nullptr};
  Mutex mutex_;
  Callback<MetaOffer> meta_wanted_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
