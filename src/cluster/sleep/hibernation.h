// Hibernation closes groups that nobody uses, on all their nodes: then they cost nothing.
//
// The leader asks the other members first. Any of them may refuse, because its clients read there or it copies
// the repository. The next request of a client opens the replica of its node, which campaigns; its messages open the others.
//
// Safe from any thread. Everything blocks.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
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
  // All references outlive it.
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

  // Groups led here whose repositories were last used before that moment.
  void PutToSleep(std::chrono::nanoseconds unused_since);

  // Now and then. Wakes some of the groups that fell asleep while a member lacked entries, if its node can take them now.
  // A node that starts compares its logs with all others (CatchUp), so this need not survive a restart.
  void WakeForReturned();
  // A node that never returns would keep the groups that slept without it listed.
  void Forget(PartitionId deleted);
  // Twice a second. If too many repositories are open here, those that were unused for longest sleep early, wherever they
  // are led.
  void Evict();

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  Result<std::string> Answer(std::string_view method, const std::string& request);
  std::shared_ptr<Partition> FindOpen(PartitionId id) const;
  // `method` asks the other members. False: the group stays awake, or is not led here.
  bool TrySleep(PartitionId id, std::chrono::nanoseconds unused_since, std::string_view method);
  bool AllAgree(PartitionId partition, const Partition::Group& group, std::string_view method,
                bool close);
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;
  // How long a replica stays open after the last request of a client here.
  std::atomic<std::chrono::nanoseconds> awake_;

  Mutex mutex_;
  std::map<NodeId, std::set<PartitionId>> left_behind_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
