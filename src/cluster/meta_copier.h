// MetaCopier gets this node its replica of the meta partition: a first one, or one in place of a
// replica that lacks entries which the others have dropped. Everything in a node uses that
// partition, so the replica can be replaced only while the node starts.
//
// MetaBehind() is safe from any thread. The other functions run at startup, and block.
#pragma once

#include <chrono>
#include <functional>
#include <optional>

#include "base/mutex.h"
#include "cluster/common/node_env.h"
#include "cluster/common/node_options.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/disk_guard.h"
#include "cluster/disk/local_records.h"
#include "cluster/partition/partition.h"
#include "cluster/raft_router.h"
#include "cluster/rpc/rpc_server.h"

namespace quorate::cluster {

class MetaCopier {
 public:
  // All dependencies outlive the MetaCopier.
  struct Deps {
    const NodeOptions& options;
    const NodeEnv& env;
    const NodeStores& stores;
    const DiskGuard& guard;
    DataDirectory& data;
    LocalRecords& records;
    RaftRouter& router;
    const RpcServer& rpc;
    peer::Links& links;
  };

  explicit MetaCopier(const Deps& deps) : deps_(deps) {}

  MetaCopier(const MetaCopier&) = delete;
  MetaCopier& operator=(const MetaCopier&) = delete;

  // Waits until this new node is a member of the meta partition, and then copies that partition.
  Status CopyMeta(const std::function<bool()>& cancelled);
  // Notes that this node's replica lacks entries that `leader` has dropped. If the node serves
  // already, this may ask for a restart (NodeOptions::on_old_directory).
  void MetaBehind(ReplicaId leader);
  // Waits until the open replica is current, or until a timeout. Returns the leader if the replica
  // lacks entries that the leader has dropped.
  std::optional<ReplicaId> FindMetaBehind(Partition& meta);
  // Copies the meta partition from `leader` in place of this node's replica, which is closed.
  Status ReplaceMeta(ReplicaId leader);

 private:
  Status TryReplaceMeta(ReplicaId leader);

  const Deps deps_;
  const std::chrono::nanoseconds begun_ = deps_.env.clock.Monotonic();
  Mutex mutex_;  // The mutex guards the members below.
  // The leader that has reported that this node's replica is too far behind.
  std::optional<ReplicaId> meta_behind_ QUORATE_GUARDED_BY(mutex_);
  bool reopens_ QUORATE_GUARDED_BY(mutex_) = false;
};

}  // namespace quorate::cluster
