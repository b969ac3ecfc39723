// Hibernation closes unused groups on all their nodes, so that they cost nothing.
//
// The leader asks the other members first. A member may refuse because clients are reading from it,
// or because it is copying the repository. The next request of a client opens the replica on the
// client's node. That replica campaigns, and its messages open the other replicas.
//
// Safe from any thread. All calls block.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/lagging_replicas.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/placement/descriptor_publisher.h"
#include "cluster/placement/placement.h"
#include "cluster/replication/replica_provisioner.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

class Hibernation {
 public:
  // The referenced objects must outlive the Hibernation.
  struct Deps {
    const NodeEnv& env;
    const LocalRecords& records;
    const PartitionRegistry& registry;
    const Catalog& catalog;
    const Placement& placement;
    const DescriptorPublisher& publisher;
    const ReplicaProvisioner& provisioner;
    LaggingReplicas& lagging;
    const NodeHealth& health;
    Repositories& repositories;
    peer::Links& links;
  };

  explicit Hibernation(const Deps& deps);

  Hibernation(const Hibernation&) = delete;
  Hibernation& operator=(const Hibernation&) = delete;

  // Closes the groups that this node leads and whose repositories were last used before
  // `unused_since`.
  void PutToSleep(std::chrono::nanoseconds unused_since);

  // Wakes some of the groups that fell asleep while a member lacked entries, if that member's node
  // can accept them now. Must be called periodically. A node that starts compares its logs with all
  // other nodes (CatchUp), so the list of these groups need not survive a restart.
  void WakeForReturned();
  // Forgets a deleted repository. Otherwise its group would stay listed for a node that never
  // returns.
  void Forget(PartitionId deleted);
  // If too many repositories are open on this node, puts the least recently used ones to sleep
  // early, whichever node leads them. Must be called twice a second.
  void Evict();

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  Result<std::string> Answer(std::string_view method, const std::string& request);
  std::shared_ptr<Partition> FindOpen(PartitionId id) const;
  // Asks the other members with the call `method`. Returns false if the group stays awake, or if
  // this node does not lead it.
  bool TrySleep(PartitionId id, std::chrono::nanoseconds unused_since, std::string_view method);
  bool AllAgree(PartitionId partition, const Partition::Group& group, std::string_view method,
                bool close);
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;
  // The time for which a replica stays open after the last request of a client on this node.
  std::atomic<std::chrono::nanoseconds> awake_;

  Mutex mutex_;
  std::map<NodeId, std::set<PartitionId>> left_behind_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
