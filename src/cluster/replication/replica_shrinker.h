// ReplicaShrinker lets pruning free a full node whose groups continue without it.
//
// A resting replica (LaggingReplicas) takes no entries, so it misses deletions too. The log cannot bring it up to date,
// because the pushes before the deletion do not fit. So the node asks the leaders for the sizes of their replicas. If one
// is smaller than the replica here, ReplicaProvisioner copies it within half of the disk's reserve. The copy links the
// files that stay, and is used only if it frees space. Nothing is stored, so a restart loses nothing.
//
// Poll() is for one thread at a time, and waits for other nodes.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/reserve_turn.h"
#include "cluster/partition/lagging_replicas.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/replication/replica_provisioner.h"
#include "cluster/rpc/rpc_server.h"
#include "env/clock.h"
#include "env/file_system.h"
#include "peer/links.h"

namespace quorate::cluster {

class ReplicaShrinker {
 public:
  // All outlive it.
  struct Deps {
    const env::Clock& clock;
    const PartitionRegistry& registry;
    const ReserveTurn& reserve;
    LaggingReplicas& lagging;
    ReplicaProvisioner& provisioner;
    peer::Links& links;
  };

  explicit ReplicaShrinker(const Deps& deps) : deps_(deps) {}

  void Register(RpcServer& rpc);
  // Every few seconds. Looks at some resting replicas, and starts at most one copy.
  void Poll();

 private:
  struct Resting {
    std::chrono::nanoseconds asked_at{0};
    std::uint64_t seen_bytes = 0;   // Of the leader, at that time.
    std::uint64_t tried_bytes = 0;  // The same at the last copy.
    std::chrono::nanoseconds tried_at{0};
    std::chrono::nanoseconds pause{0};  // Until the next copy, unless the leader shrinks further.
  };

  void Consider(Partition& partition, Resting& resting);

  const Deps deps_;
  std::map<PartitionId, Resting> resting_;  // Only open replicas.
  PartitionId copying_;
  ReserveTurn::Hold turn_;  // Of that copy. Null: none runs.
};

// Takes the folders of a replica and of its finished copy. kResourceExhausted: the copy has taken at least as many bytes
// as the deletion of the replica would free. Blocks.
Status CheckCopyFreesSpace(env::FileSystem& files, const std::string& replica,
                           const std::string& copy);

}  // namespace quorate::cluster
